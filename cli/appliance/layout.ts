/*
 * The nodes of `holdfast up`: three servers and three sentinels on loopback, with their ports, files and
 * initial configuration.
 */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { type Settings, setting, type Words } from './wording.ts'

export const host = '127.0.0.1'

/** The name under which sentinels monitor the servers, as in Redis's own examples. */
export const masterName = 'mymaster'

/** The control plane of a node uses this much higher a port: 6379 -> 9379, 26379 -> 29379. */
const controlOffset = 3000

const nodesPerKind = 3

export interface Node {
  kind: 'server' | 'sentinel'
  /** `server-1` ... `sentinel-3`. */
  name: string
  port: number
  controlPort: number
  /** Working directory, below the data directory. */
  directory: string
  configPath: string
  logPath: string
  pidPath: string
  /** The configuration file for the first run. */
  firstConfig: string
}

export interface Layout {
  dataDirectory: string
  /** Contains the pid of the supervisor while it runs. */
  pidPath: string
  nodes: Node[]
}

/** @param mode `quorum-writes` in the first configuration */
export function layout(
  firstPort: number,
  firstSentinelPort: number,
  dataDirectory: string,
  mode = 'no',
): Layout {
  const nodes: Node[] = []
  const token = randomBytes(9).toString('base64url')
  for (const kind of ['server', 'sentinel'] as const) {
    const configOf = kind === 'server' ? serverConfig : sentinelConfig
    for (let at = 0; at < nodesPerKind; at++) {
      const name = `${kind}-${at + 1}`
      const directory = join(dataDirectory, name)
      const port = (kind === 'server' ? firstPort : firstSentinelPort) + at
      nodes.push({
        kind,
        name,
        port,
        controlPort: port + controlOffset,
        directory,
        configPath: join(directory, kind === 'server' ? 'redis.conf' : 'sentinel.conf'),
        logPath: join(directory, 'log'),
        pidPath: join(directory, 'pid'),
        firstConfig: configOf(port, firstPort, mode) + controlConfig(port, token),
      })
    }
  }
  return { dataDirectory, pidPath: join(dataDirectory, 'appliance.pid'), nodes }
}

/** @returns an error text when the two base ports cannot be used together, else undefined */
export function portProblem(settings: Settings, words: Words): string | undefined {
  const highest = 65535 - controlOffset - nodesPerKind + 1
  for (const name of ['port', 'sentinelPort'] as const) {
    const port = settings[name]
    if (!Number.isInteger(port) || port < 1 || port > highest) {
      return `${words.names[name]} must be a number from 1 to ${highest}.`
    }
  }
  const { port, sentinelPort } = settings
  const ports = layout(port, sentinelPort, '').nodes.flatMap(node => [node.port, node.controlPort])
  if (new Set(ports).size === ports.length) return undefined
  const both = `${setting(words, 'port', port)} and ${setting(words, 'sentinelPort', sentinelPort)}`
  return `${both} share ports; choose them further apart.`
}

function serverConfig(port: number, primaryPort: number, mode: string): string {
  const lines = [
    '# Written by the first `holdfast up` and kept from then on: failovers rewrite it.',
    `bind ${host}`,
    `port ${port}`,
    '# Every write is on the disk within a second; with always it is there before its reply.',
    'appendonly yes',
    'appendfsync everysec',
    '# With receipt a write is acknowledged when two servers have it; no is asynchronous, as in Redis.',
    `quorum-writes ${mode}`,
    '# Both replicas ask at once when the appliance starts, so there is nobody to wait for.',
    'repl-diskless-sync-delay 0',
  ]
  if (port !== primaryPort) lines.push(`replicaof ${host} ${primaryPort}`)
  return `${lines.join('\n')}\n`
}

/** All users of this machine may read; the link that `holdfast up` prints passes the token to the page. */
function controlConfig(port: number, token: string): string {
  const lines = [
    `control-bind ${host}`,
    `control-port ${port + controlOffset}`,
    '# What changes something there must bring this token.',
    `control-token ${token}`,
    '# Everybody on this machine may read there, also the slow log, even if you set a password.',
    'control-anonymous-reads yes',
  ]
  return `${lines.join('\n')}\n`
}

function sentinelConfig(port: number, primaryPort: number): string {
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
  ]
  return `${lines.join('\n')}\n`
}
