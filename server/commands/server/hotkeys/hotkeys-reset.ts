import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'

export const hotkeysReset = command<ServerContext>({
  name: 'RESET',
  group: 'server',
  since: '8.6.0',
  arity: 2,
  summary: 'Discards the results of a measurement that has ended.',
  complexity: 'O(1)',
  flags: ['admin', 'noscript'],
  run({ server, now, reply }) {
    if (server.hotKeys.current(now)?.active) {
      return reply.error('ERR hotkey tracking session in progress, stop tracking first')
    }
    server.hotKeys.forget()
    reply.ok()
  },
})
