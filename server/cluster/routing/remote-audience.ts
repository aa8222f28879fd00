/**
 * The subscribers of the proxies, as a node sees them that does not have slot 0 and therefore none of their
 * subscriptions. A script or transaction that runs here cannot ask that shard, so each proxy sends its counts
 * to every node beforehand (proxy/core/shards/census.ts).
 */
import { nameMatcher } from '../../../shared/bytes/name-matcher.ts'
import type { Client } from '../../../shared/client/client.ts'
import type { CountedAudience } from '../../../shared/pubsub/pubsub.ts'
import type { Args } from '../../../shared/resp/args.ts'

interface Counts {
  readonly channels: Map<string, number>
  readonly patterns: Map<string, { readonly count: number; readonly matches: (name: string) => boolean }>
}

export class RemoteAudience implements CountedAudience {
  /** By the connection on which a proxy has sent them. It sends all of them again on a new one. */
  private readonly counts = new WeakMap<Client, Counts>()
  private readonly watchers: () => Client[]

  /** @param watchers the present connection of each proxy that is alive */
  constructor(watchers: () => Client[]) {
    this.watchers = watchers
  }

  /** `PROXY CENSUS <version> [<subscription> <count>]...`; see `subscriptionKey`. */
  note(client: Client, args: Args): void {
    const { channels, patterns } = this.counts.getOrInsertComputed(client, () => ({
      channels: new Map(),
      patterns: new Map(),
    }))
    for (let i = 3; i + 1 < args.argc; i += 2) {
      const [key, count] = [args.text(i), args.integer(i + 1)]
      const [isPattern, name] = [key.startsWith('1'), key.slice(1)]
      if (!(count > 0)) (isPattern ? patterns : channels).delete(name)
      else if (isPattern) patterns.set(name, { count, matches: nameMatcher(name, false) })
      else channels.set(name, count)
    }
  }

  private get all(): Counts[] {
    return this.watchers().flatMap(client => this.counts.get(client) ?? [])
  }

  receivers(channel: string): number {
    let sum = 0
    for (const { channels, patterns } of this.all) {
      sum += channels.get(channel) ?? 0
      for (const { count, matches } of patterns.values()) if (matches(channel)) sum += count
    }
    return sum
  }

  numsub(channel: string): number {
    return this.all.reduce((sum, { channels }) => sum + (channels.get(channel) ?? 0), 0)
  }

  numpat(): number {
    return new Set(this.all.flatMap(({ patterns }) => [...patterns.keys()])).size
  }

  channelNames(): ReadonlyMap<string, unknown> {
    return new Map(this.all.flatMap(({ channels }) => [...channels]))
  }
}
