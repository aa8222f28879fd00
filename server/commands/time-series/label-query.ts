/** A request that finds series by their labels: on this server, or on all shards of its cluster. */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { clientState } from '../../../shared/client/client.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Matcher } from '../../keyspace/label-index.ts'
import type { Found, Labelled, Pieces } from '../../search/cluster/series-query.ts'
import type { ShardQuery } from '../../search/cluster/shard-query.ts'
import { checkRequestSize, textsOf } from '../../search/words.ts'
import type { NodeContext } from '../../subsystems.ts'
import { refusal, SeriesError } from '../../values/time-series/limits.ts'
import type { Rows } from '../../values/time-series/rows.ts'
import { Matching } from './matching.ts'

const NOT_PERMITTED =
  "NOPERM TSDB: current user doesn't have read permission to one or more keys that match the specified filter"

export interface LabelQuery {
  readonly matchers: readonly Matcher[]
  /** What happens if the user may not read a key. */
  readonly ifDenied: 'omit' | 'refuse'
  readonly needsLabels: boolean
  /** Adds the rows of one series. */
  collect(matching: Matching, index: number, rows: Rows): Labelled
  /** On a server that has all series. */
  reply(ctx: NodeContext, matching: Matching): void
  answer(found: Found, resp3: boolean): Pieces
}

/** `name` is the command's standard name. */
export function runLabelQuery(ctx: NodeContext, name: string, args: Args, query: LabelQuery): void {
  const permits = permissionOf(ctx, args, query)
  if (isAlone(ctx)) return query.reply(ctx, new Matching(ctx, query.matchers, permits))
  if (!ctx.mayWait()) throw refusal(`${name} asks all shards, so it cannot run in a transaction or script`)
  const { clusterSearch, search } = ctx.node
  search.attempt(ctx, () => {
    checkRequestSize(args)
    const halves = shardQueryOf(ctx, query, permits)
    const gather = clusterSearch!.shards.gatherKeys(ctx, [name, ...textsOf(args, 1)], halves)
    const caller = { user: ctx.client.user, visibility: search.visibility(ctx, args) }
    search.runner.run(ctx, halves.answer(gather, caller), halves)
  })
}

function isAlone({ db, node }: NodeContext): boolean {
  const topology = node.routing?.router.topology
  if (topology === undefined || db.index !== 0) return true
  return topology.migrating.size === 0 && topology.ranges().every(({ first }) => topology.isOfOurShard(first))
}

function permissionOf(
  { client, server }: NodeContext,
  args: Args,
  { ifDenied }: LabelQuery,
): (key: string) => boolean {
  const user = client.has(clientState.limited) ? server.host.users.get(client.user) : undefined
  const allows = user?.allowedKeys(client.lastCommand!, args, client.db, 'read') ?? null
  return key => {
    if (allows === null || allows(latin1Bytes(key))) return true
    if (ifDenied === 'refuse') throw new SeriesError(NOT_PERMITTED)
    return false
  }
}

export function foundHere(matching: Matching, collect: LabelQuery['collect']): Found {
  return {
    keys: matching.keys,
    read: index => matching.read(index),
    collect: (index, rows) => collect(matching, index, rows),
  }
}

export function shardQueryOf(
  { client, node: { search }, server }: NodeContext,
  { matchers, needsLabels, collect, answer }: LabelQuery,
  permits: (key: string) => boolean = () => true,
): ShardQuery {
  const reader = { client, server, db: server.keyspace.databases[0]! }
  return search.code.seriesQuery(search, {
    ...{ needsLabels, permits, answer, reply: server.reply, resp3: client.resp3 },
    find: includes => foundHere(new Matching(reader, matchers, includes), collect),
  })
}
