/*
 * The nodes of `holdfast up`: three servers and three sentinels on loopback, or three servers for each shard
 * of a cluster, with their ports, files and initial configuration.
 */

import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { CACHE_LINES } from './cache.ts'
import { flagName, type Settings, setting, type Words } from './wording.ts'

export const host = '127.0.0.1'

/** The name under which sentinels monitor the servers, as in Redis's own examples. */
export const masterName = 'mymaster'

/** The control plane of a node uses this much higher a port: 6379 -> 9379, 26379 -> 29379. */
export const controlOffset = 3000

/** As in Redis. */
const busOffset = 10_000

/** The place of the bus is unused with sentinels, and appliances on neighbouring ports stay apart. */
export const proxyOffset = busOffset

const nodesPerKind = 3

/** Three processes each are as many as one machine should run. */
export const mostShards = 16

/** A process of the appliance. */
export interface Program {
  kind: 'server' | 'sentinel' | 'proxy'
  /** `server-1` ... `sentinel-3`, `proxy`; in a cluster `node-1` and so on. */
  name: string
  port: number
  controlPort: number
  /** Only in a cluster. The shards count from 1. */
  busPort?: number
  shard?: number
  /** Working directory, below the data directory. */
  directory: string
  configPath: string
  logPath: string
  pidPath: string
}

/** Unlike the proxy, it keeps state in its files. */
export interface Node extends Program {
  kind: 'server' | 'sentinel'
  /** The configuration file for the first run. */
  firstConfig: string
}

function programIn(dataDirectory: string, kind: Program['kind'], name: string, port: number): Program {
  const directory = join(dataDirectory, name)
  return {
    kind,
    name,
    port,
    controlPort: port + controlOffset,
    directory,
    configPath: join(directory, `${kind === 'server' ? 'redis' : kind}.conf`),
    logPath: join(directory, 'log'),
    pidPath: join(directory, 'pid'),
  }
}

/** @param port may be left out where only its files matter */
export function proxyIn(dataDirectory: string, port = 0): Program {
  return programIn(dataDirectory, 'proxy', 'proxy', port)
}

export interface Layout {
  dataDirectory: string
  /** Contains the pid of the supervisor while it runs. */
  pidPath: string
  /** 0 with sentinels. */
  shards: number
  nodes: Node[]
}

/**
 * @param mode `quorum-writes` in the first configuration
 * @param keptPrimary the port of the primary of an earlier run, for nodes that have lost their files
 */
export function layout(
  settings: Omit<Settings, 'data'>,
  dataDirectory: string,
  mode = 'no',
  keptPrimary?: number,
  isCache = false,
): Layout {
  const { port: firstPort, sentinelPort, shards } = settings
  const primaryPort = keptPrimary ?? firstPort
  const token = randomBytes(9).toString('base64url')
  const nodeOf = (kind: Node['kind'], name: string, port: number, config: string): Node => ({
    ...programIn(dataDirectory, kind, name, port),
    kind,
    firstConfig: config + controlConfig(port, token),
  })
  const nodes: Node[] = []
  for (let at = 0; at < nodesPerKind * Math.max(1, shards); at++) {
    const port = firstPort + at
    if (shards > 0) {
      const busPort = (settings.busPort || firstPort + busOffset) + at
      const node = nodeOf(
        'server',
        `node-${at + 1}`,
        port,
        serverConfig(port, mode, isCache, clusterLines(busPort)),
      )
      nodes.push({ ...node, busPort, shard: Math.floor(at / nodesPerKind) + 1 })
    } else {
      const follows = port === primaryPort ? [] : [`replicaof ${host} ${primaryPort}`]
      nodes.push(nodeOf('server', `server-${at + 1}`, port, serverConfig(port, mode, isCache, follows)))
    }
  }
  // A primary that has lost its files too cannot tell new sentinels of its replicas.
  const replicas = nodes.filter(({ port }) => keptPrimary !== undefined && port !== keptPrimary)
  for (let at = 0; shards === 0 && at < nodesPerKind; at++) {
    const port = sentinelPort + at
    nodes.push(nodeOf('sentinel', `sentinel-${at + 1}`, port, sentinelConfig(port, primaryPort, replicas)))
  }
  return { dataDirectory, pidPath: join(dataDirectory, 'appliance.pid'), shards, nodes }
}

/** The setting for a first bus port; 0 for the usual one. */
export function busSetting(port: number, busPort: number): number {
  return busPort === port + busOffset ? 0 : busPort
}

/** @returns an error text when the base ports cannot be used together, else undefined */
export function portProblem(settings: Settings, words: Words): string | undefined {
  const { port, shards, busPort } = settings
  const last = 65535 - nodesPerKind * Math.max(1, shards) + 1
  const second = shards > 0 ? 'busPort' : 'sentinelPort'
  const hasUsualBus = shards > 0 && busPort === 0
  const highest = {
    port: last - (hasUsualBus ? busOffset : controlOffset),
    sentinelPort: last - controlOffset,
    busPort: last,
  }
  for (const name of hasUsualBus ? (['port'] as const) : (['port', second] as const)) {
    const value = settings[name]
    if (!Number.isInteger(value) || value < 1 || value > highest[name]) {
      return `${flagName(words, name)} must be a number from 1 to ${highest[name]}.`
    }
  }
  const ports = layout(settings, '').nodes.flatMap(node =>
    [node.port, node.controlPort, node.busPort ?? []].flat(),
  )
  if (new Set(ports).size === ports.length) return undefined
  const both = `${setting(words, 'port', port)} and ${setting(words, second, settings[second])}`
  return `${both} share ports; choose them further apart.`
}

function clusterLines(busPort: number): string[] {
  return [
    'cluster-enabled yes',
    `cluster-port ${busPort}`,
    '# On one machine two seconds of silence are death; across a network one would wait longer.',
    'cluster-node-timeout 2000',
    '# The nodes stay in their shards.',
    'cluster-allow-replica-migration no',
  ]
}

export function storageLines(isCache: boolean): string[] {
  if (isCache) {
    const lines = CACHE_LINES.map(([name, value]) => `${name} ${value || '""'}`)
    return ['# A cache evicts, has no data files, and goes on after any loss.', ...lines]
  }
  return [
    '# Writes that quorum-writes does not sync at once are on the disk within a second.',
    'appendonly yes',
    'appendfsync everysec',
  ]
}

function serverConfig(port: number, mode: string, isCache: boolean, more: readonly string[]): string {
  const lines = [
    '# Written by the first `holdfast up` and kept from then on: failovers rewrite it.',
    `bind ${host}`,
    `port ${port}`,
    ...storageLines(isCache),
    '# With durable a write is confirmed when two servers have synced it; no is asynchronous, as in Redis.',
    `quorum-writes ${mode}`,
    '# Both replicas ask at once when the appliance starts, so there is nobody to wait for.',
    'repl-diskless-sync-delay 0',
    '# Clients wait for a long script, as for any long command; after this they get BUSY, and can kill it.',
    'busy-reply-threshold 25000',
    '# When thousands of clients connect at once, a shorter queue overflows, and some are reset.',
    'tcp-backlog 4096',
    ...more,
  ]
  return `${lines.join('\n')}\n`
}

/** Without a password all may read. The link that `holdfast up` prints passes the token to the page. */
function controlConfig(port: number, token: string): string {
  const lines = [
    `control-bind ${host}`,
    `control-port ${port + controlOffset}`,
    '# What changes something there must bring this token.',
    `control-token ${token}`,
    '# With yes everybody on this machine may read there, also the slow log, even if there is a password.',
    'control-anonymous-reads yes',
  ]
  return `${lines.join('\n')}\n`
}

function sentinelConfig(port: number, primaryPort: number, replicas: readonly Node[]): string {
  const lines = [
    '# Written by the first `holdfast up` and kept from then on: the sentinel saves its state here.',
    `bind ${host}`,
    `port ${port}`,
    '# Two of the three sentinels must agree that the primary is down.',
    `sentinel monitor ${masterName} ${host} ${primaryPort} 2`,
    '# On one machine a second of silence is death; across a network one would wait longer.',
    `sentinel down-after-milliseconds ${masterName} 1000`,
    '# A failed attempt is repeated after twice this time. Redis takes 180 s, for replicas that need minutes',
    '# to copy their data; here they need moments.',
    `sentinel failover-timeout ${masterName} 10000`,
    ...replicas.map(replica => `sentinel known-replica ${masterName} ${host} ${replica.port}`),
  ]
  return `${lines.join('\n')}\n`
}

/** The folder of the data directory in which a new appliance keeps its history. */
export const BACKUPS = 'backups'
