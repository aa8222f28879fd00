/*
 * The data directory of the appliance: configuration files that are kept between runs, and pid files that
 * identify a run.
 */

import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { restoreConfigFile } from '../../../sentinel/io/damage.ts'
import { trim } from '../../../shared/bytes/ascii.ts'
import { setAside } from '../../../shared/io/disk/checked-files.ts'
import { readEdited, systemReason } from '../../../shared/io/disk/config-files.ts'
import { Mistake } from '../errors/mistake.ts'
import { commandLine, openFiles, workingDirectory } from '../io/processes.ts'
import { realPath } from '../output/hints.ts'
import { Access } from './access.ts'
import { replace } from './edit-config.ts'
import {
  busSetting,
  host,
  type Layout,
  layout,
  mostShards,
  type Node,
  type Program,
  proxyIn,
} from './layout.ts'
import { commandFor, flagName, setting, USUAL, type Words } from './wording.ts'

/** The title of the supervisor's process. */
const supervisorTitle = 'holdfast up'
/** The supervisors of releases without `holdfast up` are known by their file. */
const supervisorMarks = [supervisorTitle, 'appliance/main.ts']

/** The absolute path of the directory that the user has named. */
export function resolveDirectory(data: string, words: Words): string {
  if (trim(data) !== '') return resolve(data)
  const example = setting(words, 'data', USUAL.data)
  throw new Mistake(`${flagName(words, 'data')} is empty: it must name a directory, for example ${example}.`)
}

const SHARDS_FILE = 'shards'

/** The shards of an earlier run in this directory: 0 with sentinels, undefined without such a run. */
export function keptShards(dataDirectory: string): number | undefined {
  const path = join(dataDirectory, SHARDS_FILE)
  if (!existsSync(path)) {
    return layout(USUAL, dataDirectory).nodes.some(hasConfig) ? 0 : undefined
  }
  return readShards(path)
}

export function readShards(path: string): number {
  const shards = Number(trim(readEdited(path)))
  if (Number.isInteger(shards) && shards >= 1 && shards <= mostShards) return shards
  throw new Mistake(`${path} must hold the number of shards of the cluster.`)
}

export function writeShards(dataDirectory: string, shards: number, name: string = SHARDS_FILE): void {
  replace(join(dataDirectory, name), `${shards}\n`)
}

export function hasConfig({ configPath }: Program): boolean {
  return existsSync(configPath)
}

/** The servers that still have their configuration. */
export function keptServers({ nodes }: Layout): Node[] {
  return nodes.filter(node => node.kind === 'server' && hasConfig(node))
}

/** The names and files of the nodes of an earlier run; their ports are not those of that run. */
export function keptLayout(dataDirectory: string, shards = keptShards(dataDirectory) ?? 0): Layout {
  return layout({ ...USUAL, shards }, dataDirectory)
}

/** The first ports of an earlier run in this directory. */
export function keptPorts(
  dataDirectory: string,
  shards?: number,
): Record<'port' | 'sentinelPort' | 'busPort', number | undefined> {
  const { nodes } = keptLayout(dataDirectory, shards)
  // The first node may have lost its directory.
  const first = (kind: Node['kind'], directive = 'port'): number | undefined =>
    nodes
      .filter(node => node.kind === kind)
      .map(
        ({ configPath }, index) =>
          keptPort(configPath, directive) && keptPort(configPath, directive)! - index,
      )
      .find(port => port !== undefined)
  return {
    port: first('server'),
    sentinelPort: first('sentinel'),
    busPort: first('server', 'cluster-port') || undefined,
  }
}

/** `quorum-writes` of an earlier run in this directory, for a server that has lost its configuration. */
export function keptMode(dataDirectory: string): string | undefined {
  const modes = keptServers(keptLayout(dataDirectory)).map(
    ({ configPath }) => /^quorum-writes[ \t]+(\w+)/m.exec(readEdited(configPath))?.[1] ?? 'no',
  )
  return modes.find(mode => mode !== 'no') ?? modes[0]
}

/** The port of the primary of an earlier run, by most of the servers that still have their configuration. */
export function keptPrimary({ nodes }: Layout): number | undefined {
  const servers = nodes.filter(({ kind }) => kind === 'server')
  const named = servers
    .filter(hasConfig)
    .map(node => Number(new Access(node).value('replicaof') || node.port))
    // One server of a standby follows the other site.
    .filter(port => servers.some(node => node.port === port))
  const votes = (port: number): number => named.filter(each => each === port).length
  return named.toSorted((a, b) => votes(b) - votes(a))[0]
}

/** Whether `holdfast up` has run in this directory, even if the files of its nodes cannot be read. */
export function holdsAppliance(dataDirectory: string): boolean {
  const shards = existsSync(join(dataDirectory, SHARDS_FILE)) ? mostShards : 0
  return layout({ ...USUAL, shards }, dataDirectory).nodes.some(node => existsSync(node.directory))
}

/** @returns an error text when the directory belongs to other ports */
export function keptConfigProblem(
  { nodes, shards, dataDirectory }: Layout,
  data: string,
  words: Words,
): string | undefined {
  const had = keptShards(dataDirectory) ?? shards
  const kept = keptPorts(dataDirectory)
  const { port, sentinelPort = had > 0 ? USUAL.sentinelPort : undefined } = kept
  const busPort = busSetting(port ?? 0, kept.busPort ?? 0)
  const again =
    port === undefined || sentinelPort === undefined
      ? 'use the ports of that run again'
      : `run ${commandFor(words, 'up', { port, sentinelPort, busPort, shards: had, data })}`
  const ways =
    `${again}, choose another directory with ${setting(words, 'data', '...')}, ` +
    `or remove ${dataDirectory} to start afresh.`
  for (const node of nodes) {
    for (const [directive, wanted] of [
      ['port', node.port],
      ['cluster-port', node.busPort],
    ] as const) {
      const written = keptPort(node.configPath, directive)
      if (wanted === undefined || written === undefined || written === wanted) continue
      return `${node.configPath} was written for ${directive} ${written}, not ${wanted}: ${ways}`
    }
  }
  return undefined
}

export function keptProxyPort({ dataDirectory }: Layout): number | undefined {
  return keptPort(proxyIn(dataDirectory).configPath, 'port')
}

/** A port in a configuration file from an earlier run; undefined when there is no such file. */
function keptPort(configPath: string, directive: string): number | undefined {
  if (!existsSync(configPath)) return undefined
  const port = Number(
    new RegExp(`^${directive}[ \\t]+(\\d+)[ \\t]*$`, 'm').exec(readEdited(configPath))?.[1] ?? 0,
  )
  return port === 0 && directive === 'port' ? keptPort(configPath, 'tls-port') : port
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

/** Before they are read. A lost one would be written anew, which its sentinel takes for an edit. */
export function restoreConfigs(dataDirectory: string, warn: (text: string) => void): void {
  for (const { kind, configPath } of layout(USUAL, dataDirectory).nodes)
    if (kind === 'sentinel') restoreConfigFile(configPath, warn)
  const nodes = keptLayout(dataDirectory).nodes.filter(hasConfig)
  const zeroed = nodes.filter(({ configPath }) => /\0{4}/.test(readEdited(configPath)))
  for (const { kind, configPath } of zeroed) {
    // The new file gets its passwords from another.
    if (nodes.some(other => other.kind === kind && !zeroed.includes(other)))
      setAside(configPath, 'it has zero bytes', 'It is written anew.', warn)
  }
}

/** Writes the configuration files that do not exist yet; existing ones contain the state of earlier runs. */
export function writeFirstConfigs(plan: Layout): void {
  const { shards, dataDirectory } = plan
  if (shards > 0 && shards !== keptShards(dataDirectory)) writeShards(dataDirectory, shards)
  writeConfigs(plan)
}

/** The same, but the directory does not become that of these nodes. */
export function writeConfigs({ nodes, shards }: Layout): void {
  for (const node of nodes) {
    const { directory, configPath, firstConfig } = node
    makeDirectory(directory)
    if (!existsSync(configPath)) writeFileSync(configPath, firstConfig, { mode: 0o600 })
    if (shards > 0 && !existsSync(join(directory, 'nodes.conf'))) writeFileSync(newNodeMark(node), '')
  }
}

/**
 * A file that says that a node of a cluster has started without its state, and is yet to get its place. Once
 * it runs, nothing else tells it from a node that was removed.
 */
export function newNodeMark({ directory }: Node): string {
  return join(directory, 'new')
}

/** A file that says that the user has chosen to have no password, so that `status` does not ask for one. */
export function openMark(dataDirectory: string): string {
  return join(dataDirectory, 'no-password')
}

/** The link to a node's topology page, with the token from its configuration. */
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

/** The supervisor keeps its pid file open, which tells it from those of other directories. */
export function becomeSupervisor({ pidPath }: Layout): void {
  process.title = supervisorTitle
  writePid(pidPath, process.pid)
  openSync(pidPath, 'r')
}

/** The file may be a copy, or so old that the supervisor of another directory has its number. */
export function supervisorPid({ pidPath }: Layout): number | undefined {
  const pid = runningPid(pidPath, supervisorMarks)
  const held = pid === undefined ? undefined : openFiles(pid).find(path => path.includes(basename(pidPath)))
  return held === undefined || held === realPath(pidPath) ? pid : undefined
}

export function nodePid({ pidPath, configPath, directory }: Program): number | undefined {
  return runningPid(pidPath, [configPath], directory)
}

/** The processes that are running; call this when there is no supervisor. */
export function orphans({ dataDirectory }: Layout): Program[] {
  // During a growth to shards both kinds run.
  const nodes = [0, mostShards].flatMap(shards => keptLayout(dataDirectory, shards).nodes)
  return [...nodes, proxyIn(dataDirectory)].filter(node => nodePid(node) !== undefined)
}

/**
 * The process in a pid file, if it is still running. The pid may now belong to another program, so its
 * command line must contain one of `marks` or, because a server may change its title, its working directory
 * must be `directory`.
 */
function runningPid(path: string, marks: readonly string[], directory?: string): number | undefined {
  const pid = readPid(path)
  if (!(pid > 1)) return undefined
  const line = commandLine(pid)
  const ours =
    marks.some(mark => line.includes(mark)) ||
    (directory !== undefined && workingDirectory(pid) === (realPath(directory) ?? directory))
  return ours ? pid : undefined
}

/** NaN without the file, which its process may remove at any moment. */
function readPid(path: string): number {
  try {
    return Number.parseInt(readFileSync(path, 'utf8'), 10)
  } catch (error) {
    if (existsSync(path)) throw error
    return Number.NaN
  }
}
