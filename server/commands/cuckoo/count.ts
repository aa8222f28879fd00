import { oneKey } from '../../../shared/command/command.ts'
import { countItem } from '../../values/cuckoo/cuckoo.ts'
import { cuckooCommand, isFilter, itemAt } from './filter.ts'

export const cfCount = cuckooCommand({
  name: 'CF.COUNT',
  arity: 3,
  summary: 'Estimates how often a Cuckoo filter has an item; never too low.',
  complexity: 'O(L) for L layers.',
  syntax: 'key item',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const exists = isFilter(ctx, ctx.db.read(args, 1))
    ctx.reply.integer(exists ? countItem(ctx.values.blocks, itemAt(args, 2)) : 0)
  },
})
