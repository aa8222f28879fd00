import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { SORT_COMPLEXITY, SORT_SYNTAX, sortKeySpecs } from './sort.ts'

export const sortRo = command<NodeContext>({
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
    ctx.node.lazyCode.sort().sortKey(ctx, args, true)
  },
})
