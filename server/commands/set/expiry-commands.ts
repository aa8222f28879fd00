/** The commands of Redis 8.12 for members that expire; `member-expiry.ts` runs them. */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { type Command, command, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

const KIND = { group: 'set', since: '8.12.0' } as const
const MEMBERS = 'members=MEMBERS (nummembers:integer member...)'
const WRITE = {
  ...KIND,
  complexity: 'O(M*log(N)) for M members given and N that have an expiry.',
  keys: oneKey('RW', 'update'),
}

/** As the names say, P stands for milliseconds, and AT for a Unix time. */
function expire(name: string, time: string, summary: string): Command<NodeContext> {
  const [seconds, relative, inErrors] = [!name.startsWith('SP'), !name.endsWith('AT'), lowerCase(name)]
  return command<NodeContext>({
    ...WRITE,
    name,
    arity: -6,
    summary: `Makes members of a set expire ${summary}.`,
    syntax: `key ${time} condition=[NX|XX|GT|LT] ${MEMBERS}`,
    flags: ['write', 'fast'],
    run: (ctx, args) =>
      ctx.node.lazyCode.memberExpiry().expireMembers(ctx, args, seconds, relative, inErrors),
  })
}

function tell(name: string, summary: string): Command<NodeContext> {
  const [seconds, relative] = [!name.startsWith('SP'), name.endsWith('TTL')]
  return command<NodeContext>({
    ...KIND,
    name,
    arity: -5,
    summary: `Tells ${summary}: -1 without expiry, -2 if it is missing.`,
    complexity: 'O(N) for N members given.',
    syntax: `key ${MEMBERS}`,
    flags: ['readonly', 'fast'],
    tips: relative ? ['nondeterministic_output'] : [],
    keys: oneKey('RO', 'access'),
    run: (ctx, args) => ctx.node.lazyCode.memberExpiry().replyTimes(ctx, args, seconds, relative),
  })
}

const saddex = command<NodeContext>({
  ...WRITE,
  name: 'SADDEX',
  arity: -5,
  summary: 'Puts members into a set, with one condition and one expiry for all.',
  syntax:
    'key condition=[MNX|MXX] expiration=[EX seconds:integer|PX milliseconds:integer|' +
    `EXAT unix-time-seconds:unix-time|PXAT unix-time-milliseconds:unix-time|KEEPTTL] ${MEMBERS}`,
  flags: ['write', 'denyoom', 'fast'],
  run: (ctx, args) => ctx.node.lazyCode.memberExpiry().addMembers(ctx, args),
})

const spersist = command<NodeContext>({
  ...WRITE,
  name: 'SPERSIST',
  arity: -5,
  summary: 'Keeps members of a set from expiring.',
  syntax: `key ${MEMBERS}`,
  flags: ['write', 'fast'],
  run: (ctx, args) => ctx.node.lazyCode.memberExpiry().persistMembers(ctx, args),
})

export const expiryCommands: Command<NodeContext>[] = [
  saddex,
  expire('SEXPIRE', 'seconds:integer', 'after some seconds'),
  expire('SEXPIREAT', 'unix-time-seconds:unix-time', 'at a time given in Unix seconds'),
  tell('SEXPIRETIME', 'when each member expires, in Unix seconds'),
  spersist,
  expire('SPEXPIRE', 'milliseconds:integer', 'after some milliseconds'),
  expire('SPEXPIREAT', 'unix-time-milliseconds:unix-time', 'at a time given in Unix milliseconds'),
  tell('SPEXPIRETIME', 'when each member expires, in Unix milliseconds'),
  tell('SPTTL', 'how many milliseconds each member has left'),
  tell('STTL', 'how many seconds each member has left'),
]
