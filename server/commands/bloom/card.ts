import { oneKey } from '../../../shared/command/command.ts'
import { bloomType } from '../../values/bloom/bloom-type.ts'
import { itemsIn, layersOf } from '../../values/bloom/layers.ts'
import { opened } from '../sketch/sketch-command.ts'
import { bloomCommand, NOT_FOUND } from './filter.ts'

export const bfCard = bloomCommand({
  name: 'BF.CARD',
  arity: 2,
  summary: 'Counts the items that a Bloom filter has taken as new.',
  complexity: 'O(L) for L layers.',
  syntax: 'key',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const ref = ctx.db.read(args, 1)
    ctx.reply.integer(ref === 0 ? 0 : itemsIn(layersOf(opened(ctx, ref, bloomType, NOT_FOUND))))
  },
})
