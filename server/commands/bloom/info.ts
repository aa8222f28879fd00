import { oneKey } from '../../../shared/command/command.ts'
import { GROWTH, isScaling, itemsIn, layersOf } from '../../values/bloom/layers.ts'
import { field } from '../../values/paged/fields.ts'
import { badArity } from '../sketch/arguments.ts'
import { bytesIn } from '../sketch/chunks.ts'
import { Refusal, replyFacts } from '../sketch/sketch-command.ts'
import { bloomCommand, readFilter } from './filter.ts'

/** What Redis adds to the bits in the size that it reports. */
const CHAIN_BYTES = 32
const LAYER_BYTES = 64

export const bfInfo = bloomCommand({
  name: 'BF.INFO',
  arity: -2,
  summary: 'Gives the capacity, memory, layers, items and growth of a Bloom filter.',
  complexity: 'O(L) for L layers.',
  syntax: 'key [fact=(CAPACITY|SIZE|FILTERS|ITEMS|EXPANSION)]',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    if (args.argc > 3) throw badArity(args)
    const blocks = readFilter(ctx, args)
    const layers = layersOf(blocks)
    const facts = [
      ['CAPACITY', 'Capacity', layers.reduce((sum, { capacity }) => sum + capacity, 0)],
      ['SIZE', 'Size', CHAIN_BYTES + LAYER_BYTES * layers.length + bytesIn(layers)],
      ['FILTERS', 'Number of filters', layers.length],
      ['ITEMS', 'Number of items inserted', itemsIn(layers)],
      ['EXPANSION', 'Expansion rate', isScaling(blocks) ? field(blocks, GROWTH) : null],
    ] as const
    const asked = facts.filter(([word]) => args.argc === 2 || args.is(2, word))
    if (asked.length === 0) throw new Refusal('Invalid information value')
    const { reply } = ctx
    if (args.argc === 2 || reply.resp3)
      return replyFacts(ctx, Object.fromEntries(asked.map(([, name, value]) => [name, value])))
    const [, , value] = asked[0]!
    reply.array(1)
    if (value === null) reply.null()
    else reply.bigInteger(BigInt(value))
  },
})
