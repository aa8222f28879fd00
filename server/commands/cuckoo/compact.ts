import { oneKey } from '../../../shared/command/command.ts'
import { compact } from '../../values/cuckoo/cuckoo.ts'
import { Refusal } from '../sketch/sketch-command.ts'
import { cuckooCommand, isFilter } from './filter.ts'

export const cfCompact = cuckooCommand({
  name: 'CF.COMPACT',
  arity: 2,
  summary: 'Moves the items of a Cuckoo filter to its older layers, and frees the last ones if they empty.',
  complexity: 'O(S*L) for S slots in L layers.',
  syntax: 'key',
  flags: ['write'],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    if (!isFilter(ctx, ctx.db.write(args, 1))) throw new Refusal('Cuckoo filter was not found')
    compact(ctx.values.blocks, true)
    ctx.changedSilently(args, 1)
    ctx.reply.ok()
  },
})
