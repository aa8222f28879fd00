/** Ranks in a t-digest: how many observations come before a value, from the least or from the greatest. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Centroids } from '../../values/t-digest/centroids.ts'
import { shareBelow } from '../../values/t-digest/estimates.ts'
import { doubleAt, integerAt } from '../sketch/arguments.ts'
import { Refusal } from '../sketch/sketch-command.ts'
import { numbersOf, readList } from './digest.ts'

const EMPTY = -2
const BEFORE_ALL = -1

/** TDIGEST.RANK and TDIGEST.REVRANK. */
export function replyRanks(ctx: ServerContext, args: Args, isReverse: boolean): void {
  const list = readList(ctx, args)
  const values = numbersOf(args, valueAt)
  ctx.reply.array(args.argc - 2)
  for (let i = 0; i < args.argc - 2; i++) ctx.reply.integer(rankOf(list, values[i]!, isReverse))
}

export function rankAt(args: Args, i: number): number {
  const rank = integerAt(args, i, 'ERR T-Digest: error parsing rank')
  if (rank < 0) throw new Refusal('ERR T-Digest: rank needs to be non negative')
  return rank
}

function valueAt(args: Args, i: number): number {
  return doubleAt(args, i, 'ERR T-Digest: error parsing value')
}

/** In both directions a half is rounded down. */
function rankOf(list: Centroids, value: number, isReverse: boolean): number {
  const { total, min, max } = list
  if (total === 0) return EMPTY
  if (value < min) return isReverse ? total : BEFORE_ALL
  if (value > max) return isReverse ? BEFORE_ALL : total
  const below = shareBelow(list, value) * total
  return isReverse ? total - Math.round(below) : Math.max(0, Math.ceil(below - 0.5))
}
