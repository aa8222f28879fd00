/** GEOSEARCH and its relatives: parse the request, search, sort, then reply or store. */

import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { Position } from '../../values/geo/position.ts'
import type { SearchKind } from '../../values/geo/search-kind.ts'
import { LP_EMPTY } from '../../values/packed/listpack.ts'
import { SortedBuilder } from '../../values/sorted-set/sorted-builder.ts'
import { type } from '../../values/type-numbers.ts'
import { logBlessing } from '../keys/log-blessing.ts'
import { storeNothing, storeResult } from '../keys/store-result.ts'
import { replyPosition } from './coordinates.ts'
import { FoundMembers } from './found-members.ts'
import { readSearch, type Search } from './search-options.ts'
import { replyDistance } from './units.ts'

const position = new Position()
const found = new FoundMembers()

export function runSearch(ctx: ServerContext, args: Args, kind: SearchKind): void {
  const ref = ctx.read(args, kind.source, type.zset)
  if (ref === -1) return
  const { zsets } = ctx.values
  if (ref !== 0) zsets.open(ctx.db)
  const search = readSearch(ctx, args, kind, ref !== 0)
  if (search === null) return
  found.clear()
  found.onDoubled = count => ctx.server.heapRoom.demandElements(ctx.client, count)
  if (search.shape !== null) found.search(zsets, search.shape, search)
  if (search.storeAt === 0) reply(ctx, search, found)
  else store(ctx, args, search, found, kind.store === 'always' ? 'geosearchstore' : 'georadiusstore')
}

function reply(ctx: ServerContext, search: Search, found: FoundMembers): void {
  const { reply } = ctx
  const { withDistance, withHash, withPosition, metres } = search
  const details = Number(withDistance) + Number(withHash) + Number(withPosition)
  reply.array(found.order.length)
  for (const i of found.order) {
    if (details > 0) reply.array(1 + details)
    reply.bulk(found.bytes, found.off[i]!, found.len[i]!)
    if (withDistance) replyDistance(ctx, found.distance[i]! / metres)
    if (withHash) reply.integer(found.score[i]!)
    if (withPosition) {
      position.decode(found.score[i]!)
      replyPosition(ctx, position)
    }
  }
}

function store(ctx: ServerContext, args: Args, search: Search, found: FoundMembers, event: string): void {
  const { storeAt, storeDistance, metres } = search
  ctx.logAs('DEL')?.arg(args, storeAt)
  if (found.order.length === 0) return storeNothing(ctx, args, storeAt)
  const { detached, others } = ctx.server.keyspace
  detached.begin(type.zset, args.buf, args.off[storeAt]!, args.len[storeAt]!, -1, LP_EMPTY)
  const result = new SortedBuilder(others.zsets, detached, found.order.length)
  // Replicas get the members found: those of Redis 7.2 do not know polygons, and their distances may differ
  // in the last bit.
  const log = ctx.logAs('ZADD')?.arg(args, storeAt)
  for (const i of found.order) {
    const score = storeDistance ? found.distance[i]! / metres : found.score[i]!
    const off = found.off[i]!
    const len = found.len[i]!
    result.add(found.bytes, off, len, score)
    log?.number(score).bytes(found.bytes, off, len)
  }
  result.finish().pack(result.longest)
  storeResult(ctx, args, storeAt, found.order.length, 'z', event)
  logBlessing(ctx, args, storeAt)
}
