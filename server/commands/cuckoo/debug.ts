import { oneKey } from '../../../shared/command/command.ts'
import { shapeOf } from '../../values/cuckoo/layers.ts'
import { cuckooCommand, readFilter } from './filter.ts'

export const cfDebug = cuckooCommand({
  name: 'CF.DEBUG',
  arity: 2,
  summary: 'Describes a Cuckoo filter in a line of text.',
  complexity: 'O(1)',
  syntax: 'key',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const { bucketSize, buckets, items, deletions, layerCount, kicks, growth } = shapeOf(
      readFilter(ctx, args),
    )
    ctx.reply.bulkText(
      `bktsize:${bucketSize} buckets:${buckets} items:${items} deletes:${deletions} filters:${layerCount} ` +
        `max_iterations:${kicks} expansion:${growth}`,
    )
  },
})
