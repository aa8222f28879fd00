/** HOTKEYS STOP: ends the session; its counts remain available. */
import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'

export const hotkeysStop = command<ServerContext>({
  name: 'STOP',
  group: 'server',
  since: '8.6.0',
  arity: 2,
  summary: 'Ends the measurement and keeps its results.',
  complexity: 'O(1)',
  flags: ['admin', 'noscript'],
  run({ server, now, reply }) {
    if (server.hotKeys.stop(now)) reply.ok()
    else reply.null()
  },
})
