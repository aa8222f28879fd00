import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { findStoreKeys, storeKeys } from './store-keys.ts'

export const georadiusbymember = command<NodeContext>({
  name: 'GEORADIUSBYMEMBER',
  group: 'geo',
  since: '3.2.0',
  arity: -5,
  summary: 'Finds the members within a radius of another member, and can store them.',
  complexity: 'O(log(N)+M) for M of N members near the area; sorting adds O(M*log(M)).',
  syntax:
    'key member radius:double unit=(M|KM|FT|MI) [WITHCOORD] [WITHDIST] [WITHHASH] count=[COUNT ' +
    'count:integer [ANY]] order=[ASC|DESC] [STORE key#1] [STOREDIST key#2]',
  flags: ['write', 'denyoom', 'movablekeys'],
  deprecated: { since: '6.2.0', replacedBy: '`GEOSEARCH ... FROMMEMBER ... BYRADIUS`, or `GEOSEARCHSTORE`' },
  history: [['7.0.0', 'Units may be in capitals.']],
  keys: storeKeys(5),
  getKeys: (args, found) => findStoreKeys(args, 5, found),
  run: (ctx, args) =>
    ctx.node.lazyCode.geo().runSearch(ctx, args, { from: 'member', source: 1, store: 'option' }),
})
