/** RESET: returns the connection to its initial state, except for the name and version of its library. */
import { logOut } from '../../acl/log-in.ts'
import { clientState } from '../../client/client.ts'
import { discardFieldsets } from '../../client/fieldsets.ts'
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'

export const reset = command<CommandContext>({
  name: 'RESET',
  group: 'connection',
  since: '6.2.0',
  arity: 1,
  summary: 'Makes this connection like a new one: no login, name, transaction or subscription.',
  complexity: 'O(N) for N subscriptions and watched keys.',
  flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth', 'allow_busy'],
  route: 'setting',
  run(ctx) {
    const { client, reply, host } = ctx
    if (client.has(clientState.monitor)) client.clear(clientState.monitor | clientState.replica)
    if (client.has(clientState.master | clientState.replica)) {
      reply.error('ERR can only reset normal client connections')
      return
    }
    host.reset(client)
    host.tracking.disable(client)
    ctx.pubsub.drop(client)
    discardFieldsets(client)
    logOut(client, host.users)
    client.db = 0
    client.name = ''
    client.resp3 = false
    client.quorumWrites = null
    client.clear(UNDONE)
    reply.resp3 = false
    // CLIENT REPLY SKIP also applies to this reply.
    if (!client.has(clientState.replySkip)) reply.unmute()
    reply.status('RESET')
  },
})

const UNDONE =
  clientState.replyOff |
  clientState.replySkipNext |
  clientState.noTouch |
  clientState.debugging |
  clientState.noEvict |
  clientState.importSource |
  clientState.readsReplica
