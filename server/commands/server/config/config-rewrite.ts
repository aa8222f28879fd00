/** CONFIG REWRITE: writes the current configuration back to its file. */

import { isSentinel } from '../../../../shared/client/peers.ts'
import { command } from '../../../../shared/command/command.ts'
import type { Log } from '../../../../shared/ports/log.ts'
import type { NodeContext } from '../../../subsystems.ts'

export const configRewrite = command<NodeContext>({
  name: 'REWRITE',
  group: 'server',
  since: '2.8.0',
  arity: 2,
  summary: 'Brings the configuration file in line with the directives in force.',
  complexity: 'O(N) for N lines and directives.',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  route: 'shards:same',
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  run(ctx) {
    const { reply, server, node, engine } = ctx
    if (server.parts.world.process().configFile === '') {
      return reply.error('ERR The server is running without a config file')
    }
    // A sentinel asks for this in a failover. On a slow disk its PINGs would wait behind it, and in a
    // transaction so would all clients.
    if (isSentinel(ctx.client) && !server.shuttingDown) {
      node.configFile.rewrite(failure => logged(server.logger, failure))
      return reply.ok()
    }
    if (!ctx.mayWait() || server.shuttingDown) {
      const error = logged(server.logger, node.configFile.rewriteNow(false))
      return error === null ? reply.ok() : reply.error(error)
    }
    const outcome = ctx.waitForOutcome()
    node.configFile.rewrite(failure => {
      const error = logged(server.logger, failure)
      server.outsideScript(() => engine.waiting.report(outcome, error))
    })
  },
})

/** Returns the error for the client, or null. */
function logged(log: Log, failure: string | null): string | null {
  if (failure === null) log.notice('CONFIG REWRITE executed with success.')
  else log.warning(`CONFIG REWRITE failed: ${failure}`)
  return failure === null ? null : `ERR Rewriting config file: ${failure}`
}
