import { command, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const geosearch = command<NodeContext>({
  name: 'GEOSEARCH',
  group: 'geo',
  since: '6.2.0',
  arity: -7,
  summary: 'Finds the members that lie in a circle, a box or a polygon.',
  complexity: 'O(log(N)+M) for M of N members near the area; sorting adds O(M*log(M)).',
  syntax:
    'key from=(FROMMEMBER member|longitude_latitude=FROMLONLAT (longitude:double latitude:double)) ' +
    'by=(circle=(BYRADIUS radius:double unit=(M|KM|FT|MI))|box=(BYBOX width:double height:double ' +
    'unit=(M|KM|FT|MI))|polygon=(BYPOLYGON num-vertices:integer (longitude:double latitude:double)...)' +
    '@9.0.0) order=[ASC|DESC] count=[COUNT count:integer [ANY]] [WITHCOORD] [WITHDIST] [WITHHASH]',
  flags: ['readonly'],
  history: [['7.0.0', 'Units may be in capitals.']],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) =>
    ctx.node.lazyCode.geo().runSearch(ctx, args, { from: 'options', source: 1, store: 'never' }),
})
