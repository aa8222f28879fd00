/** BLESS from Redis 8.12; `bless-code.ts` runs it. */
import { command, type KeySpec } from '../../../shared/command/command.ts'
import { helpCommand } from '../../../shared/command/help.ts'
import type { NodeContext } from '../../subsystems.ts'

const KIND = { group: 'generic', since: '8.12.0' } as const

/** Redis lacks `update` here. Without it, the right to read a key would be enough to change its blessing. */
const CHANGED: KeySpec['flags'] = ['RW', 'update']

function secondKey(flags: KeySpec['flags']): KeySpec[] {
  return [{ flags, begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } }]
}

const clear = command<NodeContext>({
  ...KIND,
  name: 'CLEAR',
  arity: 4,
  summary: 'Lets a key be evicted again.',
  complexity: 'O(1)',
  syntax: 'key NO-EVICT',
  flags: ['write', 'fast'],
  categories: ['@dangerous'],
  keys: secondKey(CHANGED),
  run: (ctx, args) => ctx.node.lazyCode.blessings().changeBlessing(ctx, args, false),
})

const get = command<NodeContext>({
  ...KIND,
  name: 'GET',
  arity: 3,
  summary: 'Tells whether a key is kept from eviction, as a list with NO-EVICT or an empty one.',
  complexity: 'O(1)',
  syntax: 'key',
  flags: ['fast', 'shows_data'],
  categories: ['@keyspace'],
  keys: secondKey(['RO']),
  run: (ctx, args) => ctx.node.lazyCode.blessings().replyBlessing(ctx, args),
})

const scan = command<NodeContext>({
  ...KIND,
  name: 'SCAN',
  arity: -4,
  summary: 'SCAN that lists only the keys that are kept from eviction.',
  complexity: 'O(N) for a COUNT of N, which counts all keys that are looked at.',
  syntax: 'cursor:integer NO-EVICT [COUNT count:integer]',
  flags: ['shows_data'],
  route: 'cursor',
  categories: ['@keyspace'],
  tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'],
  run: (ctx, args) => ctx.node.lazyCode.blessings().scanBlessed(ctx, args),
})

const set = command<NodeContext>({
  ...KIND,
  name: 'SET',
  arity: 4,
  summary: 'Keeps a key from being evicted, until it is deleted or expires.',
  complexity: 'O(1)',
  syntax: 'key NO-EVICT',
  flags: ['write', 'denyoom', 'fast'],
  categories: ['@dangerous'],
  keys: secondKey(CHANGED),
  run: (ctx, args) => ctx.node.lazyCode.blessings().changeBlessing(ctx, args, true),
})

export const bless = command<NodeContext>({
  ...KIND,
  name: 'BLESS',
  arity: -2,
  summary: 'Chooses keys that a full cache does not evict.',
  complexity: 'That of the subcommand.',
  flags: [],
  route: 'any',
  subcommands: [clear, get, helpCommand(KIND), scan, set],
})
