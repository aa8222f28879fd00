import { oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { field } from '../../values/paged/fields.ts'
import { addValues, TOTAL } from '../../values/t-digest/t-digest.ts'
import { doubleAt } from '../sketch/arguments.ts'
import { Refusal } from '../sketch/sketch-command.ts'
import { digestOf, noteWork, numbersOf, OVERFLOW, tDigestCommand } from './digest.ts'

export const tdigestAdd = tDigestCommand({
  name: 'TDIGEST.ADD',
  arity: -3,
  summary: 'Records numbers in a t-digest.',
  complexity: 'O(N log N + C) for N numbers and a compression of C.',
  syntax: 'key value:double...',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    const blocks = digestOf(ctx, ctx.db.write(args, 1))
    const values = numbersOf(args, observationAt)
    const count = args.argc - 2
    if (field(blocks, TOTAL) + count > Number.MAX_SAFE_INTEGER) throw new Refusal(OVERFLOW)
    noteWork(ctx, args, blocks)
    addValues(blocks, values, count)
    ctx.changedSilently(args, 1)
    ctx.reply.ok()
  },
})

function observationAt(args: Args, i: number): number {
  const value = doubleAt(args, i, 'ERR T-Digest: error parsing val parameter')
  if (!Number.isFinite(value)) throw new Refusal('ERR T-Digest: val parameter needs to be a finite number')
  return value
}
