/* Clusters of processes on 127.0.0.1, of any makers. Each request has a connection of its own. */
import { expect, vi } from 'vitest'
import { SLOT_COUNT } from '../../shared/bytes/key-slot.ts'
import { freePort } from './free-port.ts'
import type { Arg, RawClient } from './raw-client.ts'
import { plain } from './reply.ts'
import type { Maker, ProcessOptions } from './server-process.ts'
import { type ServerProcess, startServer, startShardProxy } from './servers.ts'

const PATIENCE_MS = 60_000

/** Their slots are 3300, 7365 and 15495: one in each of three shards. */
export const SHARD_KEYS = ['b', 'c', 'a'] as const

/** Repeats a check until it passes. Unlike `expect.poll`, it works in tests that run side by side. */
export function eventually(check: () => Promise<void>): Promise<void> {
  return vi.waitFor(check, { timeout: PATIENCE_MS })
}

export class ClusterServer {
  readonly process: ServerProcess
  readonly busPort: number
  id = ''

  private constructor(process: ServerProcess, busPort: number) {
    this.process = process
    this.busPort = busPort
  }

  /** No node times out unless a test asks for that, however busy the machine is. */
  static async start(
    maker: Maker,
    args: readonly string[] = [],
    options: ProcessOptions = {},
  ): Promise<ClusterServer> {
    const busPort = await freePort()
    const own = [
      '--cluster-enabled',
      'yes',
      '--cluster-port',
      String(busPort),
      '--cluster-node-timeout',
      '60000',
    ]
    const process = await startServer(maker, {
      ...options,
      args: [...own, '--repl-diskless-sync-delay', '0', ...args],
      readyWithinMs: PATIENCE_MS,
    })
    const server = new ClusterServer(process, busPort)
    server.id = String(await server.ask('CLUSTER', 'MYID'))
    return server
  }

  get port(): number {
    return this.process.port
  }

  connect(resp3 = false): Promise<RawClient> {
    return this.process.connect({ resp3, patienceMs: PATIENCE_MS })
  }

  /** An error is returned, as an Error. */
  async ask(...request: Arg[]): Promise<unknown> {
    const client = await this.connect()
    try {
      return plain(await client.send(...request))
    } finally {
      client.close()
    }
  }

  async demand(...request: Arg[]): Promise<void> {
    expect(await this.ask(...request), request.join(' ')).toBe('OK')
  }

  meet(other: ClusterServer): Promise<void> {
    return this.demand('CLUSTER', 'MEET', '127.0.0.1', other.port, other.busPort)
  }

  /** Its line of CLUSTER NODES about a node; '' if there is none. */
  async lineOf({ id }: ClusterServer): Promise<string> {
    const lines = String(await this.ask('CLUSTER', 'NODES')).split('\n')
    return lines.find(line => line.startsWith(id)) ?? ''
  }

  async follow(primary: ClusterServer): Promise<void> {
    await eventually(async () => expect(await this.ask('CLUSTER', 'REPLICATE', primary.id)).toBe('OK'))
    await this.untilFollows(primary)
  }

  async untilFollows(primary: ClusterServer): Promise<void> {
    await eventually(async () =>
      expect(await this.ask('INFO', 'replication')).toMatch(
        new RegExp(`master_port:${primary.port}\r\nmaster_link_status:up`),
      ),
    )
  }
}

/** Waits until all of them serve, and know `replica` as one of `primary`. */
export async function untilAgreed(
  servers: readonly ClusterServer[],
  primary: ClusterServer,
  replica?: ClusterServer,
): Promise<void> {
  for (const server of servers) {
    await eventually(async () =>
      expect(await server.lineOf(primary)).toMatch(/master - \d+ \d+ \d+ connected \d/),
    )
    if (replica)
      await eventually(async () => expect(await server.lineOf(replica)).toContain(`slave ${primary.id}`))
    await eventually(async () => expect(await server.ask('CLUSTER', 'INFO')).toContain('cluster_state:ok'))
  }
}

/** Divides the slots among the first `shards` servers; the others become replicas of the last of those. */
export async function formCluster(servers: readonly ClusterServer[], shards: number): Promise<void> {
  const first = (shard: number): number => Math.floor((shard * SLOT_COUNT) / shards)
  for (const [i, server] of servers.entries()) {
    await server.demand('CLUSTER', 'SET-CONFIG-EPOCH', i + 1)
    if (i < shards) await server.demand('CLUSTER', 'ADDSLOTSRANGE', first(i), first(i + 1) - 1)
  }
  for (const [i, server] of servers.entries())
    for (const other of servers.slice(0, i)) await server.meet(other)
  const last = servers[shards - 1]!
  for (const replica of servers.slice(shards)) await replica.follow(last)
  await untilAgreed(servers, last, servers[shards])
}

/** A cluster of three primaries of Holdfast, as a proxy wants it. */
export async function startShards(args: readonly string[] = []): Promise<ClusterServer[]> {
  const all = ['--cluster-require-full-coverage', 'no', ...args]
  const nodes = await Promise.all(SHARD_KEYS.map(() => ClusterServer.start('holdfast', all)))
  await formCluster(nodes, nodes.length)
  for (const node of nodes) await untilAgreed(nodes, node)
  return nodes
}

/** In place of a server with these options, for PROXY=shards. The nodes get them after they have met. */
export async function startUrlOfShards({ args = [] }: ProcessOptions): Promise<ServerProcess> {
  const nodes = await startShards()
  const settings = args.map(arg => arg.replace(/^--/, ''))
  for (const node of settings.length > 0 ? nodes : []) await node.demand('CONFIG', 'SET', ...settings)
  const proxy = await startShardProxy([nodes[0].port], { args: ['--cross-shard-writes', 'yes'] })
  proxy.companions.push(...nodes.map(({ process }) => process))
  return proxy
}
