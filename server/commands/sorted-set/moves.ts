/** ZMOVE, BZMOVE and ZMOVEMEMBER from Redis 8.12; `move-members.ts` runs them. */
import { command, type KeySpec } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

const keys: KeySpec[] = [
  { flags: ['RW', 'access', 'delete'], begin: { index: 1 }, find: { last: 0, step: 1, limit: 0 } },
  { flags: ['RW', 'update'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } },
]

export const zmove = command<NodeContext>({
  name: 'ZMOVE',
  group: 'sorted-set',
  since: '8.12.0',
  arity: -4,
  summary: 'Takes members from an end of one sorted set, or from a range of its scores, into another.',
  complexity: 'O(M*log(N)) to move M members between sorted sets of N.',
  syntax:
    'source:key destination:key#1 ' +
    'selection=(MIN|MAX|score-range=(BYSCORE score-min:double score-max:double)) [COUNT count:integer]',
  flags: ['write', 'denyoom'],
  keys,
  run: (ctx, args) => ctx.node.lazyCode.moves().runZmove(ctx, args),
})

export const bzmove = command<NodeContext>({
  name: 'BZMOVE',
  group: 'sorted-set',
  since: '8.12.0',
  arity: -5,
  summary: 'ZMOVE from an end that waits while the source is empty.',
  complexity: 'O(M*log(N)) to move M members between sorted sets of N.',
  syntax: 'source:key destination:key#1 where=(MIN|MAX) timeout:double [COUNT count:integer]',
  flags: ['write', 'denyoom', 'blocking'],
  keys,
  run: (ctx, args) => ctx.node.lazyCode.moves().runBzmove(ctx, args),
})

export const zmovemember = command<NodeContext>({
  name: 'ZMOVEMEMBER',
  group: 'sorted-set',
  since: '8.12.0',
  arity: -6,
  summary: 'Takes the given members, with their scores, into another sorted set.',
  complexity: 'O(M*log(N)) to move M members between sorted sets of N.',
  syntax: 'source:key destination:key#1 condition=[NX|XX] members=MEMBERS (num-members:integer member...)',
  flags: ['write', 'denyoom'],
  keys,
  run: (ctx, args) => ctx.node.lazyCode.moves().runZmovemember(ctx, args),
})
