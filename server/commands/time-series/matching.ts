/** The series that a request finds by their labels: those that are live, outside hidden slots. */
import { keySlot } from '../../../shared/bytes/key-slot.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { clientState } from '../../../shared/client/client.ts'
import { Args } from '../../../shared/resp/args.ts'
import type { Matcher } from '../../keyspace/label-index.ts'
import type { NodeContext } from '../../subsystems.ts'
import { refusal, SeriesError } from '../../values/time-series/limits.ts'
import type { Series } from '../../values/time-series/series.ts'
import { seriesOf } from './series-command.ts'

const NOT_PERMITTED =
  "NOPERM TSDB: current user doesn't have read permission to one or more keys that match the specified filter"

export const MATCHING_COMPLEXITY = 'O(N*log(N)) for N series that pass the narrowest matcher'

export class Matching {
  /** Sorted. */
  readonly keys: readonly string[]
  /** The same as bytes. */
  readonly names: Args
  private readonly ctx: NodeContext

  /** A key that the user may not read is left out, or makes it refuse the request. */
  constructor(ctx: NodeContext, args: Args, matchers: readonly Matcher[], ifDenied: 'omit' | 'refuse') {
    checkAlone(ctx)
    const { client, db, server } = ctx
    const user = client.has(clientState.limited) ? server.host.users.get(client.user) : undefined
    const allows = user?.allowedKeys(client.lastCommand!, args, client.db, 'read') ?? null
    const hidden = server.inCluster ? server.keyspace.slots.hidden : null
    const found = db.typeIndexes?.labels.find(matchers) ?? []
    const all = Args.ofList(found)
    const { buf, off, len } = all
    this.keys = found.filter((key, i) => {
      if (hidden !== null && hidden.size > 0 && hidden.has(keySlot(buf, off[i]!, len[i]!))) return false
      if (db.expires.count > 0 && db.peek(all, i) === 0) return false
      if (allows === null || allows(latin1Bytes(key))) return true
      if (ifDenied === 'refuse') throw new SeriesError(NOT_PERMITTED)
      return false
    })
    this.names = this.keys.length === found.length ? all : Args.ofList(this.keys)
    this.ctx = ctx
  }

  /** Opens the series with this index in `keys`. */
  read(index: number): Series {
    return seriesOf(this.ctx, this.ctx.db.read(this.names, index))
  }
}

/** An answer for a part of a cluster would look like the whole. */
function checkAlone({ node }: NodeContext): void {
  const topology = node.routing?.router.topology
  if (topology === undefined) return
  if (topology.migrating.size === 0 && topology.ranges().every(({ first }) => topology.isOfOurShard(first)))
    return
  throw refusal('queries by label are not supported in a cluster of several shards')
}
