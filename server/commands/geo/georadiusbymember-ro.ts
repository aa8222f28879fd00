import { command, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const georadiusbymemberRo = command<NodeContext>({
  name: 'GEORADIUSBYMEMBER_RO',
  group: 'geo',
  since: '3.2.10',
  arity: -5,
  summary: 'GEORADIUSBYMEMBER without storing, so that replicas can run it.',
  complexity: 'O(log(N)+M) for M of N members near the area; sorting adds O(M*log(M)).',
  syntax:
    'key member radius:double unit=(M|KM|FT|MI) [WITHCOORD] [WITHDIST] [WITHHASH] count=[COUNT ' +
    'count:integer [ANY]] order=[ASC|DESC]',
  flags: ['readonly'],
  deprecated: { since: '6.2.0', replacedBy: '`GEOSEARCH ... FROMMEMBER ... BYRADIUS`' },
  keys: oneKey('RO', 'access'),
  run: (ctx, args) =>
    ctx.node.lazyCode.geo().runSearch(ctx, args, { from: 'member', source: 1, store: 'never' }),
})
