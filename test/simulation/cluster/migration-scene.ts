/* A cluster of three shards in which slots move from the first to the second. */
import { expect } from 'vitest'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { clusterOf, idOf, PORT, Shards } from './shards.ts'

/** The slot of the tag `{b}`, which `source` has at first. */
export const SLOT = 3300

export class Scene extends Shards {
  readonly source = this.servers[0]!
  readonly target = this.servers[1]!

  /** With six servers each primary has a replica. */
  constructor(servers: 3 | 6, directives: string[] = [], seed = 1, isMixed = false) {
    super(seed, {
      shards: 3,
      servers,
      isMixed,
      nodeTimeoutMs: 15_000,
      directives: ['save ""', ...directives],
    })
    this.form()
  }

  /** Sends requests as a pipeline; none may fail. */
  load(server: Machine, lines: readonly string[]): void {
    const client = new VirtualClient(this.world, server.host)
    for (const line of lines) client.send(line)
    this.world.runUntil(() => client.replies.length === lines.length)
    client.close()
    expect(client.replies.filter(reply => reply.startsWith('-'))).toEqual([])
  }

  /** Enough for several round trips. */
  fill(): void {
    this.load(
      this.source,
      times(300, n => `SET {b}${n} ${'x'.repeat(2000)}`),
    )
  }

  begin(ranges = '3000 3999', from = this.source, to = this.target): void {
    this.demand(from, `CLUSTER MIGRATESLOTS SLOTSRANGE ${ranges} NODE ${idOf(to)}`)
  }

  job(server: Machine) {
    return server.node.slotMigrations!.jobs.at(-1)
  }

  reach(server: Machine, state: string): void {
    const holds = (): boolean => this.job(server)?.state === state
    // Some states last for a single round trip.
    for (let n = 0; n < 10_000 && !holds(); n++) this.world.run(0.01)
    this.world.runUntil(holds)
  }

  /** The target has the slots, and has not told anybody yet. */
  reachClaim(target = this.target): void {
    const { topology } = clusterOf(target)
    for (let n = 0; n < 100_000 && !topology.isOfOurShard(SLOT); n++) this.world.run(0.01)
  }

  /** A primary without slots. */
  join(): Machine {
    const server = this.addServer()
    server.boot()
    this.until(() => server.isReady)
    this.demand(server, `CLUSTER MEET ${this.source.host} ${PORT}`)
    this.settle()
    return server
  }

  keysOf(server: Machine): number {
    return server.node.server.keyspace.keys()
  }
}

export function times<T>(count: number, of: (n: number) => T): T[] {
  return Array.from({ length: count }, (_, n) => of(n))
}
