/** HIMPORT from Redis 8.10; `fieldsets.ts` runs it. */
import { command } from '../../../shared/command/command.ts'
import { helpCommand } from '../../../shared/command/help.ts'
import type { NodeContext } from '../../subsystems.ts'

const KIND = { group: 'hash', since: '8.10.0' } as const
/** Of the subcommands that change only the connection. */
const SETTING = { ...KIND, route: 'setting' as const, tips: ['request_policy:all_shards'] }

const discard = command<NodeContext>({
  ...SETTING,
  name: 'DISCARD',
  arity: 3,
  summary: 'Forgets one fieldset of this connection.',
  complexity: 'O(1).',
  syntax: 'fieldset-name',
  flags: ['noscript'],
  run: (ctx, args) => ctx.node.lazyCode.fieldsets().discard(ctx, args),
})

const discardAll = command<NodeContext>({
  ...SETTING,
  name: 'DISCARDALL',
  arity: 2,
  summary: 'Forgets every fieldset of this connection, and counts them.',
  complexity: 'O(N) for N fieldsets.',
  flags: ['noscript'],
  run: (ctx, args) => ctx.node.lazyCode.fieldsets().discardAll(ctx, args),
})

const prepare = command<NodeContext>({
  ...SETTING,
  name: 'PREPARE',
  arity: -4,
  summary: 'Gives a name to a list of fields, for HIMPORT SET on this connection.',
  complexity: 'O(N*log(N)) for N fields.',
  syntax: 'fieldset-name field...',
  // Without Redis's `denyoom`, so that the proxy can prepare a client's fieldsets again on a full server.
  flags: ['noscript'],
  usesHeap: 'names',
  run: (ctx, args) => ctx.node.lazyCode.fieldsets().prepare(ctx, args),
})

const set = command<NodeContext>({
  ...KIND,
  name: 'SET',
  arity: -5,
  summary: 'Replaces a hash as a whole, with one value for each field of a fieldset.',
  complexity: 'O(N) for N fields.',
  syntax: 'key fieldset-name value...',
  flags: ['write', 'denyoom', 'noscript'],
  keys: [{ flags: ['OW', 'update'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } }],
  run: (ctx, args) => ctx.node.lazyCode.fieldsets().importHash(ctx, args),
})

export const himport = command<NodeContext>({
  ...KIND,
  name: 'HIMPORT',
  arity: -2,
  summary: 'Writes many hashes that have the same fields, whose names are sent only once.',
  complexity: 'That of the subcommand.',
  flags: [],
  route: 'any',
  subcommands: [discard, discardAll, helpCommand(KIND), prepare, set],
})
