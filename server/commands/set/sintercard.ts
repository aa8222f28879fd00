import { command, countedKeys } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { readCardinality } from './cardinality.ts'
import { bySize, countCommon } from './intersection.ts'

export const sintercard = command<ServerContext>({
  name: 'SINTERCARD',
  group: 'set',
  since: '7.0.0',
  arity: -3,
  summary: 'Counts what SINTER would list, up to an optional limit.',
  complexity: 'O(K*N) for K sets, the smallest with N members.',
  syntax: 'numkeys:integer key... [LIMIT limit:integer]',
  flags: ['readonly', 'movablekeys'],
  keys: countedKeys(1, 'RO', 'access'),
  run(ctx, args) {
    const asked = readCardinality(ctx, args)
    if (asked === null) return
    const sources = bySize(asked.sources)
    ctx.reply.integer(sources === null ? 0 : countCommon(sources, asked.limit))
  },
})
