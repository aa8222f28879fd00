import { oneKey } from '../../../shared/command/command.ts'
import { compact } from '../../values/cuckoo/cuckoo.ts'
import { layerCountOf } from '../../values/cuckoo/layers.ts'
import { Refusal } from '../sketch/sketch-command.ts'
import { checkWork } from '../work-limit.ts'
import { cuckooCommand, isFilter } from './filter.ts'

/** A filter of so many layers is compacted whatever its size. */
const USUAL_LAYERS = 64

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
    const { blocks } = ctx.values
    checkWork(ctx, args, blocks.footprint * (layerCountOf(blocks) - USUAL_LAYERS))
    compact(blocks, true)
    ctx.changedSilently(args, 1)
    ctx.reply.ok()
  },
})
