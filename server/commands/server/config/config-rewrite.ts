/** CONFIG REWRITE: writes the current configuration back to its file. */

import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'

export const configRewrite = command<ServerContext>({
  name: 'REWRITE',
  group: 'server',
  since: '2.8.0',
  arity: 2,
  summary: 'Rewrite the configuration file with the in memory configuration',
  complexity: 'O(1)',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  run({ reply, server }) {
    if (server.parts.world.process().configFile === '') {
      reply.error('ERR The server is running without a config file')
      return
    }
    const failure = server.rewriteConfig(false)
    if (failure === null) {
      server.logger.notice('CONFIG REWRITE executed with success.')
      reply.ok()
      return
    }
    server.logger.warning(`CONFIG REWRITE failed: ${failure}`)
    reply.error(`ERR Rewriting config file: ${failure}`)
  },
})
