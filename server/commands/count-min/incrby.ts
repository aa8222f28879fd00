import { oneKey } from '../../../shared/command/command.ts'
import { addToTotal, COUNT_MAX, DEPTH, raise, setTotal, totalOf } from '../../values/count-min/count-min.ts'
import { field } from '../../values/paged/fields.ts'
import { BRIEF_CELLS } from '../brief.ts'
import { badArity, integerAt } from '../sketch/arguments.ts'
import { Refusal, replyItemError } from '../sketch/sketch-command.ts'
import { checkWork, hashingSteps } from '../work-limit.ts'
import { countMinCommand, sketchOf } from './sketch.ts'

const BAD_NUMBER = 'CMS: Cannot parse number'

export const cmsIncrby = countMinCommand({
  name: 'CMS.INCRBY',
  arity: -4,
  summary: 'Raises the counts of items in a count-min sketch.',
  complexity: 'O(N*D) for N items and a depth of D.',
  syntax: 'key items=(item increment:integer)...',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    if (args.argc % 2 === 1) throw badArity(args)
    const blocks = sketchOf(ctx, ctx.db.write(args, 1))
    for (let i = 3; i < args.argc; i += 2)
      if (integerAt(args, i, BAD_NUMBER) < 0) throw new Refusal('CMS: Number cannot be negative')
    checkWork(ctx, args, hashingSteps(args, field(blocks, DEPTH)))
    ctx.brief = args.argc * field(blocks, DEPTH) < BRIEF_CELLS
    ctx.reply.array((args.argc - 2) / 2)
    for (let i = 2; i < args.argc; i += 2) {
      const amount = integerAt(args, i + 1, BAD_NUMBER)
      if (Number.isSafeInteger(amount)) addToTotal(blocks, amount)
      else setTotal(blocks, totalOf(blocks) + args.int64(i + 1)!)
      const count = raise(blocks, args.buf, args.off[i]!, args.len[i]!, amount)
      if (count === COUNT_MAX) replyItemError(ctx, 'CMS: INCRBY overflow')
      else ctx.reply.integer(count)
    }
    ctx.changedSilently(args, 1)
  },
})
