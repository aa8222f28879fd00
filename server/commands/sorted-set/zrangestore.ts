import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { LP_EMPTY } from '../../values/packed/listpack.ts'
import type { SortedSets } from '../../values/sorted-set/sorted-set.ts'
import { type } from '../../values/type-numbers.ts'
import { storeResult } from '../keys/store-result.ts'
import { AUTO, RANK, REVERSE, Selection } from './range.ts'

const selection = new Selection()

export const zrangestore = command<ServerContext>({
  name: 'ZRANGESTORE',
  group: 'sorted-set',
  since: '6.2.0',
  arity: -5,
  summary: 'Stores what ZRANGE would list as a sorted set, and tells its size.',
  complexity: 'O(log(N)+M*log(M)) to store M of N members.',
  syntax:
    'dst:key src:key#1 min max sortby=[BYSCORE|BYLEX] [REV] [offset_count=LIMIT (offset:integer ' +
    'count:integer)]',
  flags: ['write', 'denyoom'],
  keys: [
    { flags: ['OW', 'update'], begin: { index: 1 }, find: { last: 0, step: 1, limit: 0 } },
    { flags: ['RO', 'access'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } },
  ],
  run(ctx, args) {
    if (!selection.read(ctx, args, 3, AUTO, AUTO, true)) return
    const ref = ctx.read(args, 2, type.zset)
    if (ref === -1) return
    const { detached, others } = ctx.server.keyspace
    const { zsets } = ctx.values
    if (ref !== 0) {
      zsets.open(ctx.db)
      selection.resolve(zsets)
    }
    const { from, count } = selection.ranks
    if (ref !== 0 && selection.isAmbiguous(zsets)) {
      const [first, last] = count === 0 ? [1, 0] : [from, from + count - 1]
      ctx.logAs()?.args(args, 0, 3).number(first).number(last)
    }
    const members = selection.kind === RANK && ref !== 0 ? count : 0
    detached.begin(type.zset, args.buf, args.off[1]!, args.len[1]!, -1, LP_EMPTY)
    others.zsets.create(detached, members, 0)
    if (ref !== 0) copyRange(zsets, from, count, selection.direction === REVERSE, others.zsets)
    storeResult(ctx, args, 1, others.zsets.length(), 'z', 'zrangestore')
  },
})

/**
 * Copies in the order of the range: the point at which the listpack becomes a tree decides which scores of -0
 * survive.
 */
function copyRange(
  source: SortedSets,
  from: number,
  count: number,
  reverse: boolean,
  target: SortedSets,
): void {
  if (count === 0 || target.fillPacked(source, from, count)) return
  source.at(reverse ? from + count - 1 : from)
  for (let left = count; ; reverse ? source.backward() : source.forward()) {
    const { bytes, off, len } = source.element
    target.arena.demand()
    target.reserve(count)
    target.add(bytes, off, len, source.score)
    if (--left === 0) return
  }
}
