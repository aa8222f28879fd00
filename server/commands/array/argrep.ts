import { oneKey } from '../../../shared/command/command.ts'
import { arrayCommand } from './open-array.ts'

export const argrep = arrayCommand({
  name: 'ARGREP',
  arity: -6,
  summary:
    'Finds the indexes in a range whose elements equal, contain or match one of some texts, or all of them.',
  complexity: 'O(P*B) for P predicates and B bytes of elements in the range.',
  syntax:
    'key start end predicate=(exact=(EXACT! string)|match=(MATCH! string)|' +
    'glob=(GLOB! pattern:string)|re=(RE! pattern:string))... ' +
    'options=[AND|OR|LIMIT limit:integer|WITHVALUES|NOCASE]...',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => ctx.node.lazyCode.arrays().replyMatches(ctx, args),
})
