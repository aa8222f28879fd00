import { oneKey } from '../../../shared/command/command.ts'
import { deleteItem } from '../../values/cuckoo/cuckoo.ts'
import { layerCountOf } from '../../values/cuckoo/layers.ts'
import { Refusal } from '../sketch/sketch-command.ts'
import { cuckooCommand, isFilter, itemAt } from './filter.ts'

export const cfDel = cuckooCommand({
  name: 'CF.DEL',
  arity: 3,
  summary: 'Takes one occurrence of an item out of a Cuckoo filter.',
  complexity: 'O(L) for L layers; that of CF.COMPACT when a tenth of the items has gone.',
  syntax: 'key item',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'access', 'delete'),
  run(ctx, args) {
    const { blocks } = ctx.values
    if (!isFilter(ctx, ctx.db.write(args, 1))) throw new Refusal('Not found')
    ctx.brief = layerCountOf(blocks) === 1
    const isDeleted = deleteItem(blocks, itemAt(args, 2))
    if (isDeleted) ctx.changedSilently(args, 1)
    ctx.reply.boolean(isDeleted)
  },
})
