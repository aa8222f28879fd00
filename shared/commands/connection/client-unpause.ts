/** CLIENT UNPAUSE. */
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'

export const clientUnpause = command<CommandContext>({
  name: 'UNPAUSE',
  group: 'connection',
  since: '6.2.0',
  arity: 2,
  summary: 'Ends a CLIENT PAUSE early.',
  complexity: 'O(N) for N connections held back.',
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
  route: 'shards:same',
  run({ reply, host }) {
    host.unpause()
    reply.ok()
  },
})
