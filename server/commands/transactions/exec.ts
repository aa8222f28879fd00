/** EXEC: runs the queued commands without interruption, unless one was refused or a watched key changed. */

import { clientState } from '../../../shared/client/client.ts'
import { command } from '../../../shared/command/command.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { endTransaction } from '../../engine/transaction.ts'

export const exec = command<ServerContext>({
  name: 'EXEC',
  group: 'transactions',
  since: '1.2.0',
  arity: 1,
  summary: 'Runs the requests queued since MULTI as one step, unless a watched key has changed.',
  complexity: 'The sum over the queued requests.',
  flags: ['noscript', 'loading', 'stale', 'skip_slowlog'],
  route: 'transaction',
  run(ctx) {
    const { client, reply, server } = ctx
    if (!client.has(clientState.multi)) {
      reply.error('ERR EXEC without MULTI')
      return
    }
    const queue = client.queue ?? []
    const refused = client.has(clientState.dirtyExec)
    const changed = client.has(clientState.dirtyCas) || server.watches.anyExpired(client)
    endTransaction(server, client)
    if (refused) reply.error(errors.execAbort)
    else if (changed) reply.nullArray()
    else {
      reply.array(queue.length)
      ctx.engine.runAll(client, queue)
    }
  },
})
