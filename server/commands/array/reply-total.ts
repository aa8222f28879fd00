/** AROP: one result from the elements of a range. */

import { equalBytes } from '../../../shared/bytes/text.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { wrongArity } from '../../../shared/resp/errors.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { NodeContext } from '../../subsystems.ts'
import type { Arrays } from '../../values/array/array.ts'
import type { Cursor } from '../../values/array/cursor.ts'
import { PAGE_SIZE } from '../../values/array/page.ts'
import { Position } from '../../values/array/position.ts'
import { Bitwise, Extreme, Sum, type Total } from '../../values/array/totals.ts'
import { readArray, readIndex } from './open-array.ts'
import { type Inspector, survey } from './survey.ts'

const TOTALS: readonly (readonly [name: string, create: () => Total])[] = [
  ['SUM', () => new Sum()],
  ['MIN', () => new Extreme(-1)],
  ['MAX', () => new Extreme(1)],
  ['AND', () => new Bitwise('AND')],
  ['OR', () => new Bitwise('OR')],
  ['XOR', () => new Bitwise('XOR')],
]
/** The work for an element, in the units of `survey.ts`: if it takes long doubles, and if not. */
const SLOW_WORK = 64
const QUICK_WORK = 4

const integers = new Float64Array(PAGE_SIZE)

export function replyTotal(ctx: NodeContext, args: Args): void {
  const { reply } = ctx
  const from = new Position()
  const to = new Position()
  if (!readIndex(ctx, args, 2, from) || !readIndex(ctx, args, 3, to)) return
  const total = TOTALS.find(([name]) => args.is(4, name))?.[1]()
  const isMatch = args.is(4, 'MATCH')
  if (total === undefined && !isMatch && !args.is(4, 'USED')) return reply.error('ERR unknown operation')
  if (isMatch && args.argc !== 6) return reply.error('ERR MATCH requires a value argument')
  if (!isMatch && args.argc !== 5) return reply.error(wrongArity('arop'))
  const arrays = readArray(ctx, args)
  if (arrays === undefined) return
  if (arrays === null) return total === undefined ? reply.integer(0) : reply.null()
  if (total !== undefined) survey(ctx, from, to, new Totalling(total))
  else if (isMatch) survey(ctx, from, to, new Counting(args.bytes(5)))
  else reply.integer(arrays.cursor.open(from, to).count(Infinity))
}

class Totalling implements Inspector {
  readonly isSatisfied = false
  readonly failure = null
  private readonly total: Total

  constructor(total: Total) {
    this.total = total
  }

  inspect(element: Cursor): number {
    const work = this.total.add(element) ? SLOW_WORK : QUICK_WORK
    const count = element.nextIntegers(integers)
    return work + count * (this.total.addIntegers(integers, count) ? SLOW_WORK : 1)
  }

  answer(_arrays: Arrays, reply: ReplyWriter): false {
    const result = this.total.result()
    if (result === null) reply.null()
    else if (typeof result === 'string') reply.bulkText(result)
    else reply.bigInteger(result)
    return false
  }
}

class Counting implements Inspector {
  readonly isSatisfied = false
  readonly failure = null
  private readonly wanted: Uint8Array
  private count = 0

  constructor(wanted: Uint8Array) {
    this.wanted = wanted
  }

  inspect(element: Cursor): number {
    const { bytes, off, len } = element.text()
    if (equalBytes(bytes, off, len, this.wanted, 0, this.wanted.length)) this.count++
    return QUICK_WORK + (len >> 6)
  }

  answer(_arrays: Arrays, reply: ReplyWriter): false {
    reply.integer(this.count)
    return false
  }
}
