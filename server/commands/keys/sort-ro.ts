import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { SORT_COMPLEXITY, SORT_SYNTAX, sortKeySpecs } from './sort.ts'
import { sortKey } from './sort-key.ts'

export const sortRo = command<ServerContext>({
  name: 'SORT_RO',
  group: 'generic',
  since: '7.0.0',
  arity: -2,
  summary: 'SORT without STORE, so that replicas can run it.',
  complexity: SORT_COMPLEXITY,
  syntax: SORT_SYNTAX,
  flags: ['readonly', 'movablekeys'],
  categories: ['@set', '@sortedset', '@list', '@dangerous'],
  keys: sortKeySpecs,
  run(ctx, args) {
    sortKey(ctx, args, true)
  },
})
