import { command, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const georadiusRo = command<NodeContext>({
  name: 'GEORADIUS_RO',
  group: 'geo',
  since: '3.2.10',
  arity: -6,
  summary: 'GEORADIUS without storing, so that replicas can run it.',
  complexity: 'O(log(N)+M) for M of N members near the area; sorting adds O(M*log(M)).',
  syntax:
    'key longitude:double latitude:double radius:double unit=(M|KM|FT|MI) [WITHCOORD] [WITHDIST] ' +
    '[WITHHASH] count=[COUNT count:integer [ANY@6.2.0]] order=[ASC|DESC]',
  flags: ['readonly'],
  deprecated: { since: '6.2.0', replacedBy: '`GEOSEARCH ... FROMLONLAT ... BYRADIUS`' },
  history: [['6.2.0', '`ANY` stops at the first `COUNT` matches.']],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) =>
    ctx.node.lazyCode.geo().runSearch(ctx, args, { from: 'position', source: 1, store: 'never' }),
})
