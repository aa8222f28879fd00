import { countedKeys, oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { DEPTH, WIDTH } from '../../values/count-min/count-min.ts'
import { merge, type Term } from '../../values/count-min/merge.ts'
import { field } from '../../values/paged/fields.ts'
import { integerAt } from '../sketch/arguments.ts'
import { Refusal } from '../sketch/sketch-command.ts'
import { checkWork } from '../work-limit.ts'
import { countMinCommand, sketchOf } from './sketch.ts'

const FIRST_SOURCE = 3
const COUNTERS_PER_STEP = 8

export const cmsMerge = countMinCommand({
  name: 'CMS.MERGE',
  arity: -4,
  summary: 'Replaces a count-min sketch by the weighted sum of sketches of the same shape.',
  complexity: 'O(S*C) for S sketches of C counters.',
  syntax: 'destination:key numkeys:integer source:key#1... [WEIGHTS weight:integer...]',
  flags: ['write', 'denyoom'],
  keys: [...oneKey('RW', 'update'), ...countedKeys(2, 'RO', 'access')],
  run(ctx, args) {
    // Before any lookup: with a wrong count, ACL has found no keys to check.
    const count = readCount(args)
    const blocks = sketchOf(ctx, ctx.db.write(args, 1))
    const { root } = blocks
    const [width, depth] = [field(blocks, WIDTH), field(blocks, DEPTH)]
    const terms: Term[] = []
    for (let i = FIRST_SOURCE; i < FIRST_SOURCE + count; i++) {
      const weight = args.argc > FIRST_SOURCE + count ? args.int64(i + count + 1) : 1n
      if (weight === null) throw new Refusal('CMS: invalid weight value')
      sketchOf(ctx, ctx.db.read(args, i))
      if (field(blocks, WIDTH) !== width || field(blocks, DEPTH) !== depth)
        throw new Refusal('CMS: width/depth is not equal')
      terms.push({ root: blocks.root, weight })
    }
    const repeats = count - new Set(terms.map(term => term.root)).size
    checkWork(ctx, args, (repeats * width * depth) / COUNTERS_PER_STEP)
    if (!merge(blocks, root, terms)) throw new Refusal('CMS: MERGE overflow')
    ctx.changedSilently(args, 1)
    ctx.reply.ok()
  },
})

/** The number of sources, which must agree with the rest of the request. */
function readCount(args: Args): number {
  const count = integerAt(args, 2, 'CMS: invalid numkeys')
  if (count <= 0) throw new Refusal('CMS: Number of keys must be positive')
  let end = FIRST_SOURCE
  while (end < args.argc && !args.is(end, 'WEIGHTS')) end++
  const hasWeights = end < args.argc
  if (end !== FIRST_SOURCE + count || (hasWeights && args.argc !== end + 1 + count))
    throw new Refusal(hasWeights ? 'CMS: wrong number of keys/weights' : 'CMS: wrong number of keys')
  return count
}
