import { oneKey } from '../../../shared/command/command.ts'
import { DEPTH, totalOf, WIDTH } from '../../values/count-min/count-min.ts'
import { field } from '../../values/paged/fields.ts'
import { replyFacts } from '../sketch/sketch-command.ts'
import { countMinCommand, sketchOf } from './sketch.ts'

export const cmsInfo = countMinCommand({
  name: 'CMS.INFO',
  arity: 2,
  summary: 'Gives the width, the depth and the total of a count-min sketch.',
  complexity: 'O(1)',
  syntax: 'key',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const blocks = sketchOf(ctx, ctx.db.read(args, 1))
    const count = BigInt.asIntN(64, totalOf(blocks))
    replyFacts(ctx, { width: field(blocks, WIDTH), depth: field(blocks, DEPTH), count })
  },
})
