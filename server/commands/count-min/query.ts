import { oneKey } from '../../../shared/command/command.ts'
import { countOf, DEPTH } from '../../values/count-min/count-min.ts'
import { field } from '../../values/paged/fields.ts'
import { BRIEF_CELLS } from '../brief.ts'
import { checkWork, hashingSteps } from '../work-limit.ts'
import { countMinCommand, sketchOf } from './sketch.ts'

export const cmsQuery = countMinCommand({
  name: 'CMS.QUERY',
  arity: -3,
  summary: 'Estimates the counts of items in a count-min sketch; never too low.',
  complexity: 'O(N*D) for N items and a depth of D.',
  syntax: 'key item...',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const blocks = sketchOf(ctx, ctx.db.read(args, 1))
    checkWork(ctx, args, hashingSteps(args, field(blocks, DEPTH)))
    ctx.brief = args.argc * field(blocks, DEPTH) < BRIEF_CELLS
    ctx.reply.array(args.argc - 2)
    for (let i = 2; i < args.argc; i++)
      ctx.reply.integer(countOf(blocks, args.buf, args.off[i]!, args.len[i]!))
  },
})
