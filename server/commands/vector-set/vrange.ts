import { oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { wrongArity } from '../../../shared/resp/errors.ts'
import { END, FIRST, type Place } from '../../values/vector-set/name-order.ts'
import { readSet, vectorSetCommand } from './lookup.ts'
import { replyNames } from './reply-elements.ts'

export const vrange = vectorSetCommand({
  name: 'VRANGE',
  since: '8.4.0',
  arity: -4,
  summary: 'Lists the names between two bounds, ordered by their bytes. A negative count means all.',
  complexity: 'O(K+log(N)) for K of N elements.',
  syntax: 'key start end [count:integer]',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const { reply } = ctx
    if (args.argc > 5) return reply.error(wrongArity('vrange'))
    const count = args.argc === 5 ? args.int64(4) : -1n
    if (count === null) return reply.error('ERR invalid COUNT value')
    const [start, end] = [boundAt(args, 2), boundAt(args, 3)]
    if (start === null) return reply.error('ERR invalid start range format')
    if (end === null) return reply.error('ERR invalid end range format')
    if (start === '+' || end === '-')
      return reply.error("ERR '-' can only be used as first argument, '+' only as second")
    const set = readSet(ctx, args)
    if (set === null) return reply.array(0)
    const after = (i: number, isPassed: boolean): Place =>
      set.order.after(args.buf, args.off[i]! + 1, args.len[i]! - 1, isPassed)
    const from = start === '-' ? FIRST : after(2, start === '(')
    const to = end === '+' ? END : after(3, end === '[')
    replyNames(ctx, set, set.order.between(from, to, count < 0n ? set.size : Number(count)))
  },
})

/** The first character of a bound; null if it is none. */
function boundAt(args: Args, i: number): string | null {
  const first = args.text(i, 1)
  const isValid = args.len[i] === 1 ? first === '-' || first === '+' : first === '[' || first === '('
  return isValid ? first : null
}
