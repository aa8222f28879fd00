/** FUNCTION: manages libraries of functions. */

import { type Command, command } from '../../../shared/command/command.ts'
import { helpCommand } from '../../../shared/command/help.ts'
import type { NodeContext } from '../../subsystems.ts'

const ALL_SHARDS = ['request_policy:all_shards', 'response_policy:all_succeeded']

const load = command<NodeContext>({
  name: 'LOAD',
  group: 'scripting',
  since: '7.0.0',
  arity: -3,
  summary: 'Compiles a library and registers its functions. REPLACE allows a name in use.',
  complexity: 'O(N) for N bytes of source.',
  syntax: '[REPLACE] function-code',
  flags: ['write', 'denyoom', 'noscript'],
  route: 'shards:same',
  usesHeap: true,
  tips: ALL_SHARDS,
  run: (ctx, args) => ctx.node.lazyCode.functions().loadLibrary(ctx, args),
})

const remove = command<NodeContext>({
  name: 'DELETE',
  group: 'scripting',
  since: '7.0.0',
  arity: 3,
  summary: 'Removes one library with all that it registered.',
  complexity: 'O(N) for N functions in the library.',
  syntax: 'library-name',
  flags: ['write', 'noscript'],
  route: 'shards:same',
  tips: ALL_SHARDS,
  run: (ctx, args) => ctx.node.lazyCode.functions().deleteLibrary(ctx, args),
})

const flush = command<NodeContext>({
  name: 'FLUSH',
  group: 'scripting',
  since: '7.0.0',
  arity: -2,
  summary: 'Removes every library. SYNC and ASYNC do the same.',
  complexity: 'O(N) for N functions.',
  syntax: 'async=[ASYNC|SYNC]',
  flags: ['write', 'noscript'],
  route: 'shards:same',
  tips: ALL_SHARDS,
  run: (ctx, args) => ctx.node.lazyCode.functions().flushLibraries(ctx, args),
})

const list = command<NodeContext>({
  name: 'LIST',
  group: 'scripting',
  since: '7.0.0',
  arity: -2,
  summary: 'Describes the libraries and their functions, optionally with the source.',
  complexity: 'O(N) for N functions.',
  syntax: '[LIBRARYNAME library-name-pattern] [WITHCODE]',
  flags: ['noscript', 'shows_data'],
  route: 'any',
  tips: ['nondeterministic_output_order'],
  run: (ctx, args) => ctx.node.lazyCode.functions().listLibraries(ctx, args),
})

const stats = command<NodeContext>({
  name: 'STATS',
  group: 'scripting',
  since: '7.0.0',
  arity: 2,
  summary: 'Tells which function is running and for how long, and counts libraries and functions.',
  complexity: 'O(1)',
  flags: ['noscript', 'allow_busy'],
  route: 'node',
  tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
  run: (ctx, args) => ctx.node.lazyCode.functions().replyStats(ctx, args),
})

const dump = command<NodeContext>({
  name: 'DUMP',
  group: 'scripting',
  since: '7.0.0',
  arity: 2,
  summary: 'Packs all libraries into a payload for FUNCTION RESTORE.',
  complexity: 'O(N) for N bytes of source.',
  flags: ['noscript', 'shows_data'],
  route: 'any',
  run: (ctx, args) => ctx.node.lazyCode.functions().replyDump(ctx, args),
})

const restore = command<NodeContext>({
  name: 'RESTORE',
  group: 'scripting',
  since: '7.0.0',
  arity: -3,
  summary: 'Loads the libraries in a payload of FUNCTION DUMP.',
  complexity: 'O(N) for N bytes of source.',
  syntax: 'serialized-value policy=[FLUSH|APPEND|REPLACE]',
  details: [
    'APPEND, the default, fails if the name of a library is in use; REPLACE overwrites that library.',
    'FLUSH drops all present libraries. After an error nothing has changed.',
  ],
  flags: ['write', 'denyoom', 'noscript'],
  route: 'shards:same',
  usesHeap: true,
  tips: ALL_SHARDS,
  run: (ctx, args) => ctx.node.lazyCode.functions().restoreLibraries(ctx, args),
})

const kill = command<NodeContext>({
  name: 'KILL',
  group: 'scripting',
  since: '7.0.0',
  arity: 2,
  summary: 'Stops the running function, provided that it has written nothing.',
  complexity: 'O(1)',
  flags: ['noscript', 'allow_busy'],
  route: 'shards:one',
  tips: ['request_policy:all_shards', 'response_policy:one_succeeded'],
  run({ reply, node }) {
    const refusal = node.scripting.runner.slow.kill(true)
    if (refusal === null) reply.ok()
    else reply.error(refusal)
  },
})

const help = helpCommand({ group: 'scripting', since: '7.0.0' })

export const functionCommand: Command<NodeContext> = command<NodeContext>({
  name: 'FUNCTION',
  group: 'scripting',
  since: '7.0.0',
  arity: -2,
  summary: 'Manages libraries of Lua functions, which are saved and replicated with the data.',
  complexity: 'That of the subcommand.',
  flags: [],
  subcommands: [remove, dump, flush, help, kill, list, load, restore, stats],
})
