/* `holdfast up --set` and `--maxmemory`: directives for all servers, which stay in their files. */

import { existsSync, mkdirSync, statfsSync, writeFileSync } from 'node:fs'
import { totalmem } from 'node:os'
import { join, resolve } from 'node:path'
import { FREE_SHARE } from '../../server/backup/reach.ts'
import { StoreError } from '../../server/backup/store.ts'
import { AUTO } from '../../server/config/directives/backup.ts'
import { Setup } from '../../server/config/setup.ts'
import { directiveName, SHARED_DIRECTIVES } from '../../server/config/shared-directives.ts'
import { readKeys } from '../../server/io/backup/secret-files.ts'
import { NODE_USER } from '../../shared/acl/node-user.ts'
import { lowerCase } from '../../shared/bytes/ascii.ts'
import { ConfigError } from '../../shared/config/error.ts'
import { isOfJournal } from '../../shared/config/journal.ts'
import { fromUtf8, splitArgs, utf8 } from '../../shared/config/split-args.ts'
import { readEdited } from '../../shared/io/disk/config-files.ts'
import { SystemFiles } from '../../shared/io/disk/files.ts'
import { sentence } from '../core/errors/failure.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { Access, type Line, sharedKeyOf, topicOf } from '../core/local/access.ts'
import { markEdited, PRIVATE, writeLines } from '../core/local/edit-config.ts'
import { BACKUPS, type Layout, type Node } from '../core/local/layout.ts'
import { maxmemoryFor } from '../core/local/memory-share.ts'
import { needsNoSaves } from '../jobs/settings/save-points.ts'
import { plainArguments } from '../jobs/settings/values.ts'
import { OF_PASSWORDS } from './passwords.ts'
import { isForAll, isProxyWish } from './proxy-wishes.ts'
import { setStaleLogAside } from './stale-log.ts'

export interface DirectiveFlags {
  readonly cache?: boolean
  readonly maxmemory?: string
  readonly force?: boolean
  readonly set?: readonly string[]
}

/** The topics that have been set, one in each line, for a server that loses its directory. */
const SET_FILE = 'directives'

/** The local history. The path is relative to a server's directory, so that the data directory can move. */
const HISTORY: readonly Line[] = [
  ['backup-to', `../${BACKUPS}`],
  ['backup-snapshot-interval', '1h'],
  ['backup-retention', AUTO],
  ['backup-max-size', AUTO],
]
/** What releases up to 0.5.0 wrote in place of `auto`. */
const FORMER_LIMITS = { 'backup-retention': '1d', 'backup-max-size': '1gb' }
const FORMER_BYTES = 2 ** 30

const RESERVED: readonly [topics: RegExp, why: string][] = [
  [/^(port|tls-port|control-port|cluster-port)$/, 'use --port or --bus-port'],
  [/^(requirepass|masterauth|masteruser|user (default|holdfast-node))$/, 'use HOLDFAST_PASSWORD'],
  [/^tls-(replication|cluster|(cert|key|ca-cert)-file)$/, 'use --tls, or --cert and --key'],
  [/^quorum-writes$/, 'use --quorum-writes'],
  [/^cluster-enabled$/, 'use --shards'],
  [/^cache-(mode|first-shards)$/, 'use --cache'],
  [/^dir$/, 'use --data'],
  [/^role$/, 'send ACL SETROLE to the URL'],
  [
    /^(replicaof|daemonize|pidfile|logfile|cluster-config-file|deployment-id)$/,
    'the supervisor depends on it',
  ],
  [/^(include|primary-port|sentinel .*)$/, "edit the nodes' files instead"],
]

/** @throws Mistake unless a server would take those that are not for the proxy */
export async function givenDirectives({ maxmemory, set = [] }: DirectiveFlags): Promise<Line[]> {
  const lines = [
    ...set.map(parseLine),
    ...(maxmemory === undefined ? [] : [['maxmemory', fromUtf8(maxmemory)]]),
  ].map(([name = '', ...args]) => [name, ...plainArguments(name, args)])
  if (lines.length === 0) return lines
  const { defaultConfig, loadConfig } = await import('../../server/node/config.ts')
  const placed = lines
    .filter(line => !isProxyWish(line))
    .map(line => ({ argv: [...line], place: { file: '', line: 0, text: line[0]! } }))
  try {
    loadConfig(defaultConfig(), placed, new SystemFiles())
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    throw new Mistake(sentence(utf8(`Cannot set ${error.place?.text ?? 'that'}: ${error.reason}`)))
  }
  const keyFile = lines.findLast(([name]) => name === 'backup-key-file')?.[1]
  if (keyFile) checkKeyFile(utf8(keyFile))
  return lines
}

/** A server does not start without its key, and the line would stay in its file for later runs. */
function checkKeyFile(path: string): void {
  try {
    readKeys(path)
  } catch (error) {
    if (!(error instanceof StoreError)) throw error
    throw new Mistake(sentence(`Cannot set backup-key-file: ${error.message}`))
  }
}

/** As in a configuration file, or with = after the name. */
function parseLine(text: string): Line {
  const [typed = '', ...args] =
    splitArgs(fromUtf8(text.replace(/^([\w-]+)=$/, '$1 ""').replace(/^([\w-]+)=/, '$1 '))) ?? []
  if (args.length === 0 || !/^[\w.-]+$/.test(typed))
    throw new Mistake('--set takes a directive and its value, as in --set maxmemory-policy=allkeys-lru.')
  const line = [directiveName(typed) || lowerCase(typed), ...args]
  const why = RESERVED.find(([topics]) => topics.test(topicOf(line)))?.[1]
  if (why !== undefined) throw new Mistake(`--set does not take ${topicOf(line)}: ${why}.`)
  // Each server has a working directory of its own.
  return isBackupPath(line) ? line.with(1, fromUtf8(resolve(utf8(line[1]!)))) : line
}

export function isBackupPath([name = '', value = '']: Line): boolean {
  return /^backup-(to|.*-file)$/.test(name) && !/^(\w+:\/|$)/.test(value)
}

/** What the lines say, by topic and however they spell it. A user's passwords are also a topic. */
export function statementsOf(lines: readonly Line[]): [topic: string, value: unknown][] {
  return [...Map.groupBy(lines, topicOf)].flatMap(([topic, some]): [string, unknown][] => {
    const [name = '', user, ...rules] = some[0]!
    if (name !== 'user') return [[topic, directiveName(name) ? new Setup().with(some).text(name) : some]]
    return [
      [topic, rules],
      [`passwords ${user}`, rules.filter(rule => OF_PASSWORDS.test(rule))],
    ]
  })
}

export function topicsSet({ dataDirectory }: Layout): string[] {
  const path = join(dataDirectory, SET_FILE)
  return existsSync(path) ? readEdited(path).split('\n').filter(Boolean) : []
}

/**
 * Only a new appliance gets `shared-config` and a `maxmemory` by itself, and a history if it keeps its data
 * in files.
 * @param fresh the nodes whose files have just been written
 */
export function applyDirectives(plan: Layout, fresh: readonly Node[], lines: readonly Line[]): void {
  const { nodes, dataDirectory } = plan
  const earlier = topicsSet(plan)
  const servers = nodes.filter(({ kind }) => kind === 'server')
  const sibling = servers.find(node => !fresh.includes(node))
  const inherited = (sibling === undefined ? [] : new Access(sibling).lines).filter(
    line =>
      earlier.includes(topicOf(line)) || SHARED_DIRECTIVES.has(line[0]!) || line[0]!.startsWith('backup-'),
  )
  for (const node of servers) if (fresh.includes(node) && inherited.length > 0) writeLines(node, inherited)
  const isWatchedAsNode = nodes.some(node => new Access(node).value('sentinel auth-user') === NODE_USER)
  if (sibling === undefined && (fresh.length === nodes.length || isWatchedAsNode))
    for (const node of servers) writeLines(node, [['shared-config', 'yes']])
  if (fresh.length === nodes.length && new Access(servers[0]!).value('maxmemory') === '')
    for (const node of servers) writeLines(node, [usualMaxmemory(servers.length)])
  const history = join(dataDirectory, BACKUPS)
  const wantsHistory = sibling === undefined && (fresh.length === nodes.length || existsSync(history))
  const keepsFiles = new Setup().with([...new Access(servers[0]!).lines, ...lines]).keepsFiles
  if (wantsHistory && keepsFiles && !lines.some(([name]) => name === 'backup-to')) {
    mkdirSync(history, { recursive: true, mode: PRIVATE })
    for (const node of servers) writeLines(node, HISTORY)
  }
  if (hasRoomForMore(history, plan.shards || 1)) for (const node of servers) renewLimits(node, earlier)
  const isLikeNew = sibling === undefined || new Setup().with(new Access(sibling).lines).text('save') === ''
  for (const node of servers)
    if (fresh.includes(node) && isLikeNew && needsNoSaves([...inherited, ...lines]))
      writeLines(node, [['save', '']])
  for (const node of nodes.filter(({ kind }) => kind === 'sentinel'))
    for (const line of [...(fresh.includes(node) ? inherited : []), ...lines])
      if (isOfJournal(line[0]!) || isForAll(line)) writeLines(node, [line])
  if (lines.length === 0) return
  for (const node of servers) {
    setStaleLogAside(new Access(node), lines)
    writeLines(node, lines)
    markEdited(new Access(node), lines.map(sharedKeyOf))
  }
  writeFileSync(
    join(dataDirectory, SET_FILE),
    `${[...new Set([...earlier, ...lines.map(topicOf)])].join('\n')}\n`,
    'latin1',
  )
}

/** For each of so many servers on this machine. */
export function usualMaxmemory(servers: number): Line {
  const machineMib = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY) / 2 ** 20
  return ['maxmemory', `${maxmemoryFor(machineMib, servers)}mb`]
}

/** On a fuller disk `auto` is the lower limit, and an upgrade must not delete backups. */
function hasRoomForMore(history: string, shards: number): boolean {
  try {
    const { bavail, frsize } = statfsSync(history)
    return FREE_SHARE * bavail * frsize >= shards * FORMER_BYTES
  } catch {
    return false
  }
}

/** @param chosen the topics that flags have set */
function renewLimits(node: Node, chosen: readonly string[]): void {
  const access = new Access(node)
  const former = Object.entries(FORMER_LIMITS)
  const isUntouched = former.every(([name, value]) => access.value(name) === value && !chosen.includes(name))
  if (!isUntouched || access.value('backup-to') !== `../${BACKUPS}`) return
  for (const [name] of former) writeLines(node, [[name, AUTO]])
}
