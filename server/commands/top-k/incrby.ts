import { oneKey } from '../../../shared/command/command.ts'
import { field } from '../../values/paged/fields.ts'
import { DEPTH } from '../../values/top-k/layout.ts'
import { DRAWS_PER_STEP } from '../../values/top-k/top-k.ts'
import { BRIEF_COUNT } from '../brief.ts'
import { badArity } from '../sketch/arguments.ts'
import { replyItemError } from '../sketch/sketch-command.ts'
import { beginWork, isOverworked, TOO_MUCH_WORK } from '../work-limit.ts'
import { addAndReply, heapOf, topKCommand } from './sketch.ts'

const INCREMENT_MAX = 100_000
const BAD_INCREMENT = [
  'TopK: increment must be an integer greater or equal to 0',
  'and smaller or equal to 100,000',
].join(' '.repeat(28))

export const topkIncrby = topKCommand({
  name: 'TOPK.INCRBY',
  arity: -4,
  summary: 'Counts items in a Top-K sketch several times each, and gives those that leave its list.',
  complexity: 'O(N*(D*I+K)) for N items with increments of I, a depth of D and a list of K.',
  syntax: 'key items=(item increment:integer)...',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    if (args.argc % 2 === 1) throw badArity(args)
    const sketch = heapOf(ctx, args, ctx.db.write(args, 1))
    ctx.reply.array((args.argc - 2) / 2)
    const stepsEach = field(sketch.blocks, DEPTH) / DRAWS_PER_STEP
    beginWork()
    let error = BAD_INCREMENT
    let end = 2
    for (; end < args.argc; end += 2) {
      const amount = args.integer(end + 1)
      if (!(amount >= 0 && amount <= INCREMENT_MAX)) break
      if (isOverworked(ctx, args, amount * stepsEach)) {
        error = TOO_MUCH_WORK
        break
      }
      if (amount >= BRIEF_COUNT) ctx.brief = false
      addAndReply(ctx, sketch, args, end, amount)
    }
    // As in Redis, the items before a bad increment count, and none after it.
    for (let i = end; i < args.argc; i += 2) replyItemError(ctx, error)
    if (end === 2) return
    ctx.changedSilently(args, 1)
    if (end < args.argc) ctx.logAs()?.args(args, 0, end)
  },
})
