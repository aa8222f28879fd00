import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { findStoreKeys, storeKeys } from './store-keys.ts'

export const georadius = command<NodeContext>({
  name: 'GEORADIUS',
  group: 'geo',
  since: '3.2.0',
  arity: -6,
  summary: 'Finds the members within a radius of a position, and can store them.',
  complexity: 'O(log(N)+M) for M of N members near the area; sorting adds O(M*log(M)).',
  syntax:
    'key longitude:double latitude:double radius:double unit=(M|KM|FT|MI) [WITHCOORD] [WITHDIST] ' +
    '[WITHHASH] count=[COUNT count:integer [ANY@6.2.0]] order=[ASC|DESC] [STORE key#1] [STOREDIST ' +
    'key#2]',
  flags: ['write', 'denyoom', 'movablekeys'],
  deprecated: { since: '6.2.0', replacedBy: '`GEOSEARCH ... FROMLONLAT ... BYRADIUS`, or `GEOSEARCHSTORE`' },
  history: [
    ['6.2.0', '`ANY` stops at the first `COUNT` matches.'],
    ['7.0.0', 'Units may be in capitals.'],
  ],
  keys: storeKeys(6),
  getKeys: (args, found) => findStoreKeys(args, 6, found),
  run: (ctx, args) =>
    ctx.node.lazyCode.geo().runSearch(ctx, args, { from: 'position', source: 1, store: 'option' }),
})
