/** The commands of Redis 8.12 for members that expire; `member-expiry.ts` runs them. */
import { type Command, command, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

const saddex = command<NodeContext>({
  name: 'SADDEX',
  group: 'set',
  since: '8.12.0',
  arity: -5,
  summary: 'Puts members into a set, with one condition and one expiry for all.',
  complexity: 'O(M*log(N)) for M members given and N that have an expiry.',
  syntax:
    'key condition=[MNX|MXX] expiration=[EX seconds:integer|PX milliseconds:integer|' +
    'EXAT unix-time-seconds:unix-time|PXAT unix-time-milliseconds:unix-time|KEEPTTL] ' +
    'members=MEMBERS (nummembers:integer member...)',
  flags: ['write', 'denyoom', 'fast'],
  keys: oneKey('RW', 'update'),
  run: (ctx, args) => ctx.node.lazyCode.memberExpiry().addMembers(ctx, args),
})

const sexpire = command<NodeContext>({
  name: 'SEXPIRE',
  group: 'set',
  since: '8.12.0',
  arity: -6,
  summary: 'Makes members of a set expire after some seconds.',
  complexity: 'O(M*log(N)) for M members given and N that have an expiry.',
  syntax: 'key seconds:integer condition=[NX|XX|GT|LT] members=MEMBERS (nummembers:integer member...)',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'update'),
  run: (ctx, args) => ctx.node.lazyCode.memberExpiry().expireMembers(ctx, args, true, true, 'sexpire'),
})

const sexpireat = command<NodeContext>({
  name: 'SEXPIREAT',
  group: 'set',
  since: '8.12.0',
  arity: -6,
  summary: 'Makes members of a set expire at a time given in Unix seconds.',
  complexity: 'O(M*log(N)) for M members given and N that have an expiry.',
  syntax:
    'key unix-time-seconds:unix-time condition=[NX|XX|GT|LT] ' +
    'members=MEMBERS (nummembers:integer member...)',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'update'),
  run: (ctx, args) => ctx.node.lazyCode.memberExpiry().expireMembers(ctx, args, true, false, 'sexpireat'),
})

const spexpire = command<NodeContext>({
  name: 'SPEXPIRE',
  group: 'set',
  since: '8.12.0',
  arity: -6,
  summary: 'Makes members of a set expire after some milliseconds.',
  complexity: 'O(M*log(N)) for M members given and N that have an expiry.',
  syntax: 'key milliseconds:integer condition=[NX|XX|GT|LT] members=MEMBERS (nummembers:integer member...)',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'update'),
  run: (ctx, args) => ctx.node.lazyCode.memberExpiry().expireMembers(ctx, args, false, true, 'spexpire'),
})

const spexpireat = command<NodeContext>({
  name: 'SPEXPIREAT',
  group: 'set',
  since: '8.12.0',
  arity: -6,
  summary: 'Makes members of a set expire at a time given in Unix milliseconds.',
  complexity: 'O(M*log(N)) for M members given and N that have an expiry.',
  syntax:
    'key unix-time-milliseconds:unix-time condition=[NX|XX|GT|LT] ' +
    'members=MEMBERS (nummembers:integer member...)',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'update'),
  run: (ctx, args) => ctx.node.lazyCode.memberExpiry().expireMembers(ctx, args, false, false, 'spexpireat'),
})

const spersist = command<NodeContext>({
  name: 'SPERSIST',
  group: 'set',
  since: '8.12.0',
  arity: -5,
  summary: 'Keeps members of a set from expiring.',
  complexity: 'O(M*log(N)) for M members given and N that have an expiry.',
  syntax: 'key members=MEMBERS (nummembers:integer member...)',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'update'),
  run: (ctx, args) => ctx.node.lazyCode.memberExpiry().persistMembers(ctx, args),
})

const sttl = command<NodeContext>({
  name: 'STTL',
  group: 'set',
  since: '8.12.0',
  arity: -5,
  summary: 'Tells how many seconds each member has left: -1 without expiry, -2 if it is missing.',
  complexity: 'O(N) for N members given.',
  syntax: 'key members=MEMBERS (nummembers:integer member...)',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => ctx.node.lazyCode.memberExpiry().replyTimes(ctx, args, true, true),
})

const spttl = command<NodeContext>({
  name: 'SPTTL',
  group: 'set',
  since: '8.12.0',
  arity: -5,
  summary: 'Tells how many milliseconds each member has left: -1 without expiry, -2 if it is missing.',
  complexity: 'O(N) for N members given.',
  syntax: 'key members=MEMBERS (nummembers:integer member...)',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => ctx.node.lazyCode.memberExpiry().replyTimes(ctx, args, false, true),
})

const sexpiretime = command<NodeContext>({
  name: 'SEXPIRETIME',
  group: 'set',
  since: '8.12.0',
  arity: -5,
  summary: 'Tells when each member expires, in Unix seconds: -1 without expiry, -2 if it is missing.',
  complexity: 'O(N) for N members given.',
  syntax: 'key members=MEMBERS (nummembers:integer member...)',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => ctx.node.lazyCode.memberExpiry().replyTimes(ctx, args, true, false),
})

const spexpiretime = command<NodeContext>({
  name: 'SPEXPIRETIME',
  group: 'set',
  since: '8.12.0',
  arity: -5,
  summary: 'Tells when each member expires, in Unix milliseconds: -1 without expiry, -2 if it is missing.',
  complexity: 'O(N) for N members given.',
  syntax: 'key members=MEMBERS (nummembers:integer member...)',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => ctx.node.lazyCode.memberExpiry().replyTimes(ctx, args, false, false),
})

export const expiryCommands: Command<NodeContext>[] = [
  saddex,
  sexpire,
  sexpireat,
  sexpiretime,
  spersist,
  spexpire,
  spexpireat,
  spexpiretime,
  spttl,
  sttl,
]
