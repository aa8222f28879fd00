/** SCRIPT: manages the cache of scripts, and stops a script that runs too long. */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { type Command, command } from '../../../shared/command/command.ts'
import { helpCommand } from '../../../shared/command/help.ts'
import type { Script } from '../../scripting/script-cache.ts'
import type { NodeContext } from '../../subsystems.ts'

/** Whether the client can count on the script. Behind a proxy that includes the next primary. */
function promise({ client, node, server }: NodeContext, script: Script | undefined): boolean {
  if (script === undefined || client.link === null) return script !== undefined
  server.confirmation.commit.showsAll(client)
  return node.scripting.copies.add(script, true)
}

const load = command<NodeContext>({
  name: 'LOAD',
  group: 'scripting',
  since: '2.6.0',
  arity: 3,
  summary: 'Compiles and caches a script for EVALSHA, and answers with its SHA-1 digest.',
  complexity: 'O(N) for N bytes of source.',
  syntax: 'script',
  flags: ['noscript', 'stale'],
  route: 'shards:same',
  usesHeap: true,
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  run(ctx, args) {
    const { node, reply } = ctx
    const script = node.scripting.load(args.buf, args.off[2]!, args.len[2]!, true)
    if (typeof script === 'string') return reply.error(script)
    if (node.sharing !== null) return node.sharing.loadedScript(script)
    promise(ctx, script)
    reply.bulkText(script.name)
  },
})

const exists = command<NodeContext>({
  name: 'EXISTS',
  group: 'scripting',
  since: '2.6.0',
  arity: -3,
  summary: 'Tells for each SHA-1 digest whether its script is cached.',
  complexity: 'O(N) for N digests.',
  syntax: 'sha1...',
  flags: ['noscript'],
  route: 'shards:min',
  tips: ['request_policy:all_shards', 'response_policy:agg_logical_and'],
  run(ctx, args) {
    const { node, reply } = ctx
    const { cache } = node.scripting
    reply.array(args.argc - 2)
    for (let i = 2; i < args.argc; i++)
      reply.integer(Number(promise(ctx, cache.peek(lowerCase(args.text(i, 41))))))
  },
})

const show = command<NodeContext>({
  name: 'SHOW',
  group: 'scripting',
  since: '8.0.0',
  arity: 3,
  summary: 'Gives the source of a cached script.',
  complexity: 'O(N) for N bytes of source.',
  syntax: 'sha1',
  flags: ['noscript'],
  route: 'shards:one',
  run({ reply, node }, args) {
    const script = node.scripting.cache.peek(lowerCase(args.text(2, 41)))
    if (script === undefined) reply.error('NOSCRIPT No matching script.')
    else reply.bulkBytes(script.body)
  },
})

const flush = command<NodeContext>({
  name: 'FLUSH',
  group: 'scripting',
  since: '2.6.0',
  arity: -2,
  summary: 'Forgets every cached script. SYNC and ASYNC do the same.',
  complexity: 'O(N) for N cached scripts.',
  syntax: 'async=[ASYNC|SYNC]@6.2.0',
  flags: ['noscript'],
  route: 'shards:same',
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  history: [['6.2.0', 'New options: `ASYNC`, `SYNC`.']],
  run({ reply, node }, args) {
    if (args.argc > 3 || (args.argc === 3 && !args.is(2, 'SYNC') && !args.is(2, 'ASYNC'))) {
      return reply.error('ERR SCRIPT FLUSH only support SYNC|ASYNC option')
    }
    node.scripting.copies.clear()
    if (node.sharing !== null) return node.sharing.flushScripts()
    node.scripting.flush()
    reply.ok()
  },
})

const debug = command<NodeContext>({
  name: 'DEBUG',
  group: 'scripting',
  since: '3.2.0',
  arity: 3,
  summary: "Makes this connection's next EVAL run in the Lua debugger.",
  complexity: 'O(1)',
  syntax: 'mode=(YES|SYNC|NO)',
  details: ['YES works on copies of the keys, SYNC on the real data. NO turns debugging off.'],
  flags: ['noscript'],
  route: 'node',
  run({ reply, client, node, inTransaction }, args) {
    if (inTransaction) return reply.error('ERR SCRIPT DEBUG must be called outside a pipeline')
    const mode = lowerCase(args.keyword(2))
    if (mode !== 'no' && mode !== 'yes' && mode !== 'sync')
      return reply.error('ERR Use SCRIPT DEBUG YES/SYNC/NO')
    node.scripting.sessions.setMode(client, mode)
    reply.ok()
  },
})

const kill = command<NodeContext>({
  name: 'KILL',
  group: 'scripting',
  since: '2.6.0',
  arity: 2,
  summary: 'Stops the running script, provided that it has written nothing.',
  complexity: 'O(1)',
  flags: ['noscript', 'allow_busy'],
  route: 'shards:one',
  tips: ['request_policy:all_shards', 'response_policy:one_succeeded'],
  run({ reply, node }) {
    const refusal = node.scripting.runner.slow.kill(false)
    if (refusal === null) reply.ok()
    else reply.error(refusal)
  },
})

const help = helpCommand({ group: 'scripting', since: '5.0.0' })

export const script: Command<NodeContext> = command<NodeContext>({
  name: 'SCRIPT',
  group: 'scripting',
  since: '2.6.0',
  arity: -2,
  summary: 'Manages the cached Lua scripts and the one that is running.',
  complexity: 'That of the subcommand.',
  flags: [],
  subcommands: [debug, exists, flush, help, kill, load, show],
})
