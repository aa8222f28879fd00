/** DIGEST: the hash of a string, for comparison by IFDEQ and IFDNE. */

import { command, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { type } from '../../values/type-numbers.ts'

export const digest = command<NodeContext>({
  name: 'DIGEST',
  group: 'string',
  since: '8.4.0',
  arity: 2,
  summary: "Computes a string's XXH3 digest, for the conditions IFDEQ and IFDNE.",
  complexity: 'O(N) for a string of N bytes.',
  syntax: 'key',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const ref = ctx.read(args, 1, type.string)
    if (ref === 0) ctx.reply.null()
    else if (ref !== -1) ctx.reply.bulkText(ctx.node.lazyCode.xxh().digestOf(ctx.db))
  },
})
