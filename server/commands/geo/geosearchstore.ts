import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const geosearchstore = command<NodeContext>({
  name: 'GEOSEARCHSTORE',
  group: 'geo',
  since: '6.2.0',
  arity: -8,
  summary: 'Stores what GEOSEARCH finds as a sorted set, scored by position or by distance.',
  complexity: 'O(log(N)+M) for M of N members near the area; sorting adds O(M*log(M)).',
  syntax:
    'destination:key source:key#1 from=(FROMMEMBER member|longitude_latitude=FROMLONLAT ' +
    '(longitude:double latitude:double)) by=(circle=(BYRADIUS radius:double ' +
    'unit=(M|KM|FT|MI))|box=(BYBOX width:double height:double unit=(M|KM|FT|MI))|polygon=(BYPOLYGON ' +
    'num-vertices:integer (longitude:double latitude:double)...)@9.0.0) order=[ASC|DESC] ' +
    'count=[COUNT count:integer [ANY]] [STOREDIST]',
  flags: ['write', 'denyoom'],
  history: [['7.0.0', 'Units may be in capitals.']],
  keys: [
    { flags: ['OW', 'update'], begin: { index: 1 }, find: { last: 0, step: 1, limit: 0 } },
    { flags: ['RO', 'access'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } },
  ],
  run: (ctx, args) =>
    ctx.node.lazyCode.geo().runSearch(ctx, args, { from: 'options', source: 2, store: 'always' }),
})
