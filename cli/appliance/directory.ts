/*
 * The data directory of the appliance: configuration files that are kept between runs, and pid files that
 * identify a run.
 */

import { execFileSync } from 'node:child_process'
import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname, resolve } from 'node:path'
import { trim } from '../../shared/bytes/ascii.ts'
import { readEdited, systemReason } from '../../shared/io/config-files.ts'
import { Mistake } from '../mistake.ts'
import { host, type Layout, layout, type Node } from './layout.ts'
import { commandFor, setting, USUAL, type Words } from './wording.ts'

/** The title of the supervisor's process. */
export const supervisorTitle = 'holdfast up'
/** The supervisors of releases without `holdfast up` are known by their file. */
const supervisorMarks = [supervisorTitle, 'appliance/main.ts']

/** The absolute path of the directory that the user has named. */
export function resolveDirectory(data: string, words: Words): string {
  if (trim(data) !== '') return resolve(data)
  const example = setting(words, 'data', USUAL.data)
  throw new Mistake(`${words.names.data} is empty: it must name a directory, for example ${example}.`)
}

/** The first ports of an earlier run in this directory. */
export function keptPorts(dataDirectory: string): Record<'port' | 'sentinelPort', number | undefined> {
  const { nodes } = layout(0, 0, dataDirectory)
  // The first node may have lost its directory.
  const first = (kind: Node['kind']): number | undefined =>
    nodes
      .filter(node => node.kind === kind)
      .map(({ configPath }, index) => keptPort(configPath) && keptPort(configPath)! - index)
      .find(port => port !== undefined)
  return { port: first('server'), sentinelPort: first('sentinel') }
}

/** `quorum-writes` of an earlier run in this directory, for a server that has lost its configuration. */
export function keptMode(dataDirectory: string): string | undefined {
  const modes = layout(0, 0, dataDirectory)
    .nodes.filter(({ kind, configPath }) => kind === 'server' && existsSync(configPath))
    .map(({ configPath }) => /^quorum-writes[ \t]+(\w+)/m.exec(readEdited(configPath))?.[1] ?? 'no')
  return modes.find(mode => mode !== 'no') ?? modes[0]
}

/** The sentinels' ports of the appliance that runs in the default directory here; else the default ports. */
export function localSentinelPorts(): number[] {
  let first = USUAL.sentinelPort
  try {
    const plan = layout(0, 0, resolve(USUAL.data))
    if (plan.nodes.some(nodePid)) first = keptPorts(plan.dataDirectory).sentinelPort || first
  } catch (error) {
    // A directory of that name may be anybody's.
    if ((error as NodeJS.ErrnoException).errno === undefined) throw error
  }
  return [first, first + 1, first + 2]
}

/** @returns an error text when the directory belongs to an appliance on other ports, else undefined */
export function keptConfigProblem(
  { nodes, dataDirectory }: Layout,
  data: string,
  words: Words,
): string | undefined {
  const other = nodes.find(({ configPath, port }) => ![port, undefined].includes(keptPort(configPath)))
  if (other === undefined) return undefined
  const { port, sentinelPort } = keptPorts(dataDirectory)
  const again =
    port === undefined || sentinelPort === undefined
      ? 'use the ports of that run again'
      : `run ${commandFor(words, 'up', { port, sentinelPort, data })}`
  return (
    `${other.configPath} was written for port ${keptPort(other.configPath)}, not ${other.port}: ${again}, ` +
    `choose another directory with ${setting(words, 'data', '...')}, ` +
    `or remove ${dataDirectory} to start afresh.`
  )
}

/** The port in a configuration file from an earlier run; undefined when there is none. */
function keptPort(configPath: string): number | undefined {
  if (!existsSync(configPath)) return undefined
  return Number(/^port[ \t]+(\d+)[ \t]*$/m.exec(readEdited(configPath))?.[1] ?? 0)
}

/** @returns an error text when the data directory is not a directory or not writable, else undefined */
export function directoryProblem(data: string, dataDirectory: string, words: Words): string | undefined {
  const given = setting(words, 'data', data)
  try {
    makeDirectory(dataDirectory)
    if (!statSync(dataDirectory).isDirectory()) return `${given} is not a directory; choose another one.`
    accessSync(dataDirectory, constants.R_OK | constants.W_OK | constants.X_OK)
    return undefined
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'EEXIST' || code === 'ENOTDIR') return `${given} is not a directory; choose another one.`
    return `${given} cannot be used: ${systemReason(error)}; choose another directory.`
  }
}

/** Node's own `recursive` never ends if the system denies that a parent directory exists, as in /proc. */
function makeDirectory(path: string): void {
  if (existsSync(path)) return
  makeDirectory(dirname(path))
  mkdirSync(path)
}

/** Writes the configuration files that do not exist yet; existing ones contain the state of earlier runs. */
export function writeFirstConfigs({ nodes }: Layout): void {
  for (const { directory, configPath, firstConfig } of nodes) {
    makeDirectory(directory)
    if (!existsSync(configPath)) writeFileSync(configPath, firstConfig)
  }
}

/** The link to a sentinel's topology page, with the token from its configuration. */
export function pageLink({ configPath, controlPort }: Node): string {
  const token = /^control-token "?([^" \t-\r]+)/m.exec(readEdited(configPath))?.[1]
  return `http://${host}:${controlPort}/ui/${token === undefined ? '' : `#token=${token}`}`
}

export function writePid(path: string, pid: number): void {
  writeFileSync(path, `${pid}\n`)
}

export function removePid(path: string): void {
  rmSync(path, { force: true })
}

export function supervisorPid({ pidPath }: Layout): number | undefined {
  return runningPid(pidPath, supervisorMarks)
}

export function nodePid({ pidPath, configPath, directory }: Node): number | undefined {
  return runningPid(pidPath, [configPath], directory)
}

/** The nodes that are running; call this when there is no supervisor. */
export function orphans(nodes: Node[]): Node[] {
  return nodes.filter(node => nodePid(node) !== undefined)
}

/**
 * The process in a pid file, if it is still running. The pid may now belong to another program, so its
 * command line must contain one of `marks` or, because a server may change its title, its working directory
 * must be `directory`.
 */
function runningPid(path: string, marks: readonly string[], directory?: string): number | undefined {
  if (!existsSync(path)) return undefined
  const pid = Number.parseInt(readFileSync(path, 'utf8'), 10)
  if (!(pid > 1)) return undefined
  const line = commandLine(pid)
  const ours =
    marks.some(mark => line.includes(mark)) ||
    (directory !== undefined && workingDirectory(pid) === directory)
  return ours ? pid : undefined
}

function commandLine(pid: number): string {
  try {
    if (existsSync('/proc/self/cmdline')) return readFileSync(`/proc/${pid}/cmdline`, 'utf8')
    return execFileSync('ps', ['-o', 'command=', '-p', String(pid)], { encoding: 'utf8' })
  } catch {
    return ''
  }
}

/** Known on Linux only. */
function workingDirectory(pid: number): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/cwd`)
  } catch {
    return undefined
  }
}
