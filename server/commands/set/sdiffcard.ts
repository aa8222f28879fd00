/** SDIFFCARD from Redis 8.10; Valkey has none. */
import { command, countedKeys } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { countDifference, readCardinality } from './cardinality.ts'
import { differenceOf } from './difference.ts'

export const sdiffcard = command<ServerContext>({
  name: 'SDIFFCARD',
  group: 'set',
  since: '8.10.0',
  arity: -3,
  summary: 'Counts what SDIFF would list, up to an optional limit.',
  complexity: 'O(N) for N members in all the sets.',
  syntax: 'numkeys:integer key... [LIMIT limit:integer]',
  flags: ['readonly', 'movablekeys'],
  keys: countedKeys(1, 'RO', 'access'),
  run(ctx, args) {
    const asked = readCardinality(ctx, args)
    if (asked === null) return
    const sources = differenceOf(asked.sources)
    ctx.reply.integer(sources === null ? 0 : countDifference(ctx, args, sources, asked.limit))
  },
})
