import { oneKey } from '../../../shared/command/command.ts'
import { field } from '../../values/paged/fields.ts'
import {
  COMPRESSION,
  COMPRESSIONS,
  COUNT,
  capacityOf,
  listBytes,
  MERGED_COUNT,
  MERGED_WEIGHT,
  TOTAL,
} from '../../values/t-digest/t-digest.ts'
import { replyFacts } from '../sketch/sketch-command.ts'
import { digestOf, tDigestCommand } from './digest.ts'

/** What Redis adds to a full list in the size that it reports. */
const DIGEST_BYTES = 80

export const tdigestInfo = tDigestCommand({
  name: 'TDIGEST.INFO',
  arity: 2,
  summary: 'Gives the compression, counters and memory of a t-digest.',
  complexity: 'O(1)',
  syntax: 'key',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const blocks = digestOf(ctx, ctx.db.read(args, 1))
    const capacity = capacityOf(field(blocks, COMPRESSION))
    replyFacts(ctx, {
      Compression: field(blocks, COMPRESSION),
      Capacity: capacity,
      'Merged nodes': field(blocks, MERGED_COUNT),
      'Unmerged nodes': field(blocks, COUNT) - field(blocks, MERGED_COUNT),
      'Merged weight': field(blocks, MERGED_WEIGHT),
      'Unmerged weight': field(blocks, TOTAL) - field(blocks, MERGED_WEIGHT),
      Observations: field(blocks, TOTAL),
      'Total compressions': field(blocks, COMPRESSIONS),
      'Memory usage': DIGEST_BYTES + listBytes(capacity),
    })
  },
})
