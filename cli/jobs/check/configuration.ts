/**
 * Checks directives and users by loading them into the stores that a server or a sentinel starts with. A
 * start ends at the first error; here each line is tried. No value is printed, because it may be a password.
 */

import { existsSync, readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { sentinelCommands } from '../../../sentinel/commands/list.ts'
import { SentinelConfig } from '../../../sentinel/config/sentinel-config.ts'
import { loadDirectives } from '../../../sentinel/core/admin/config-load.ts'
import { createState } from '../../../sentinel/core/state.ts'
import { systemEnvironment } from '../../../sentinel/io/environment.ts'
import { Names } from '../../../sentinel/io/names.ts'
import { allCommands } from '../../../server/commands/all.ts'
import { createServerConfig } from '../../../server/config/server-config.ts'
import { renameWarnings } from '../../../server/log/renamed-commands.ts'
import { keyOfLine, NO_SUCH_ROLE } from '../../../shared/acl/roles.ts'
import { Users } from '../../../shared/acl/users.ts'
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { readable } from '../../../shared/bytes/text.ts'
import { CommandTable } from '../../../shared/command/table.ts'
import { plainText } from '../../../shared/config/edited-text.ts'
import { ConfigError, type ConfigPlace } from '../../../shared/config/error.ts'
import { type ConfigLine, type ConfigReader, readConfig } from '../../../shared/config/parse.ts'
import { fromUtf8, utf8 } from '../../../shared/config/split-args.ts'
import type { ConfigStore } from '../../../shared/config/store.ts'
import type { Fields } from '../../../shared/health/fields.ts'
import { configFiles } from '../../../shared/io/disk/config-files.ts'
import { orCannot, sentence } from '../../core/errors/failure.ts'
import type { Findings } from './findings.ts'

export type Program = 'server' | 'sentinel'

export function commandsOf(program: Program): CommandTable {
  return new CommandTable(program === 'server' ? allCommands : sentinelCommands)
}

/** A reason that may quote a rule of ACL, without the password or hash in that rule. */
function told(reason: string): string {
  return sentence(readable(reason).replace(/'([<>#!]).*'/s, "'$1...'"))
}

function placeText({ file, line }: ConfigPlace): string {
  return `${utf8(file)}:${line}`
}

/** The ConfigError that `load` throws, or null. */
function errorOf(load: () => void): ConfigError | null {
  try {
    load()
    return null
  } catch (error) {
    if (error instanceof ConfigError) return error
    throw error
  }
}

function noteIgnored(store: ConfigStore, place: string, findings: Findings): void {
  for (const { name, reason } of store.ignoredInUse()) {
    findings.add('note', 'directive', place, `${name} has no effect: ${told(reason)}`)
  }
}

/** The values of CONFIG GET. They include defaults, which the server's file need not contain. */
export function checkSettings(settings: Fields, where: string, findings: Findings): void {
  const { store } = createServerConfig()
  const unknown: string[] = []
  for (const [name, value = ''] of Object.entries(settings)) {
    if (!store.has(name)) unknown.push(name)
    if (!store.has(name) || value === '') continue
    const error = errorOf(() => store.load([{ argv: [name, value], place: { file: '', line: 0, text: '' } }]))
    if (error?.place) findings.add('blocker', 'directive', where, `${name} is refused: ${told(error.reason)}`)
  }
  if (unknown.length > 0) {
    const names = unknown.sort().join(', ')
    findings.add(
      'note',
      'directive',
      where,
      `Holdfast lacks these directives; check the file for them: ${names}.`,
    )
  }
  noteIgnored(store, where, findings)
}

/** The lines of ACL LIST or of an ACL file, each with its place. */
export function checkUsers(lines: [line: string, place: string][], program: Program, findings: Findings) {
  const users = new Users(commandsOf(program))
  const seen = new Set<string>()
  // Each line is judged by itself, so the roles that it may name are declared after it.
  const roles = new Set(lines.flatMap(([line]) => /^[ \t]*role[ \t]+([^ \t\r,"'\\]+)/.exec(line)?.[1] ?? []))
  const declarations = [...roles].map(name => `\nrole ${name}`).join('')
  for (const [line, place] of lines) {
    const [, kind, name] = /^[ \t]*(user|role)[ \t]+([^ \t\r]+)/.exec(line) ?? []
    const text = kind === 'user' ? line + declarations : line
    const error = users.load(text, '')?.replace(/^:1:? |^: | ?WARNING: ACL errors.*$|:1: /g, '')
    const what = name === undefined ? 'A line' : `The ${kind} ${readable(name)}`
    const reason = error ?? (name !== undefined && seen.has(what) ? 'It is declared twice' : undefined)
    seen.add(what)
    if (reason !== undefined) findings.add('blocker', 'user', place, `${what} is refused: ${told(reason)}`)
  }
}

export function checkUserFile(path: string, program: Program, findings: Findings): void {
  const text = plainText(orCannot(`read ${path}`, () => readFileSync(path, 'latin1')))
  findings.checked.push(`${path}: an ACL file`)
  checkUsers(
    text.split('\n').map((line, at) => [line, `${path}:${at + 1}`]),
    program,
    findings,
  )
}

/** Checks a redis.conf or a sentinel.conf, with the files that it includes and its ACL file. */
export function checkConfigFile(path: string, findings: Findings): void {
  const { lines, find } = readLines(path, findings)
  const isSentinel = lines.some(({ argv }) => argv?.[0] === 'sentinel')
  const program = isSentinel ? 'sentinel' : 'server'
  findings.checked.push(`${path}: the configuration of a ${program}`)
  const sentinel = new SentinelConfig()
  const { store } = isSentinel ? sentinel : createServerConfig()
  const commands = commandsOf(program)
  const users = new Users(commands)
  const declared = new Set<string>()
  const roles = new Set(lines.flatMap(({ argv }) => (argv?.[0] === 'role' ? argv.slice(1, 2) : [])))
  let ofWhole: ConfigError | null = null
  for (const line of lines) {
    const [name = 'The line', first = '', ...rest] = line.argv ?? []
    const error = errorOf(() => (isSentinel ? sentinel : store).load([line]))
    if (!error?.place) ofWhole = error
    let reason = error?.place ? error.reason : null
    if (reason === null && (name === 'user' || name === 'role')) {
      const key = keyOfLine([name, first])
      reason = declared.has(key) ? 'It is declared twice' : users.refusal([key, ...rest])
      declared.add(key)
      const user = users.draft(key, rest, undefined)
      if (typeof user !== 'string' && user.roles.some(role => !roles.has(role))) reason ??= NO_SUCH_ROLE
    } else if (reason === null && name === 'rename-command' && !isSentinel) {
      if (commands.get(lowerCase(first)) === undefined) reason = 'Holdfast has no such command'
      else if (!commands.rename(first, rest[0]!)) reason = 'The new name is taken'
    }
    if (reason === null) continue
    const what = ['user', 'role', 'rename-command', 'loadmodule'].includes(name) ? `${name} ${first}` : name
    const kind = name === 'user' ? 'user' : name === 'loadmodule' ? 'module' : 'directive'
    findings.add('blocker', kind, placeText(line.place), `${readable(what)} is refused: ${told(reason)}`)
  }
  if (ofWhole !== null) findings.add('blocker', 'directive', path, told(ofWhole.reason))
  if (isSentinel) checkMonitoring(sentinel, lines, findings)
  else for (const text of renameWarnings(store)) findings.add('note', 'directive', path, text)
  noteIgnored(store, path, findings)
  const userFile = store.path('aclfile')
  if (userFile === '') return
  if (declared.size > 0) findings.add('blocker', 'user', path, 'There are both user lines and an aclfile.')
  if (existsSync(find(userFile))) checkUserFile(find(userFile), program, findings)
  else findings.add('unchecked', 'access', path, `Its aclfile ${userFile} is not on this machine.`)
}

/**
 * The lines of a file and its includes. The file may be a copy from another machine: a relative path is
 * looked for where a server would, then beside the file, and a missing include does not end the check.
 */
function readLines(path: string, findings: Findings) {
  let directory = '.'
  const find = (name: string) => {
    const usual = resolve(directory, name)
    return existsSync(usual) ? usual : resolve(dirname(path), name)
  }
  const reader: ConfigReader = {
    glob: pattern => configFiles.glob(fromUtf8(resolve(directory, utf8(pattern)))),
    read(name) {
      try {
        return configFiles.read(fromUtf8(find(utf8(name))))
      } catch (error) {
        findings.add('unchecked', 'access', path, `Cannot read ${utf8(name)}: ${(error as Error).message}.`)
        return ''
      }
    },
  }
  const lines: ConfigLine[] = []
  const source = { file: fromUtf8(path), stdin: null, options: null }
  const error = errorOf(() => {
    for (const line of readConfig(source, reader, text =>
      findings.add('note', 'directive', path, told(text)),
    )) {
      if (line.argv?.[0] === 'dir') directory = resolve(directory, utf8(line.argv[1] ?? ''))
      lines.push(line)
    }
  })
  if (error !== null)
    findings.add('blocker', 'directive', error.place ? placeText(error.place) : path, told(error.reason))
  return { lines, find }
}

/** The `sentinel` lines depend on each other, so all are loaded again without each one that is refused. */
function checkMonitoring(config: SentinelConfig, lines: readonly ConfigLine[], findings: Findings): void {
  let { directives } = config
  for (;;) {
    const environment = systemEnvironment(new Names())
    const state = createState({ myid: '0'.repeat(40), port: 0, seed: 1, now: 1, environment })
    const error = loadDirectives(state, directives, 1)
    if (error === null) return
    const [name] = directives.find(({ line }) => line === error.line)!.args
    const { place } = lines.find(({ place }) => place.text === error.text)!
    findings.add(
      'blocker',
      'directive',
      placeText(place),
      `sentinel ${name} is refused: ${told(error.reason)}`,
    )
    directives = directives.filter(({ line }) => line !== error.line)
  }
}
