/**
 * CLIENT GETREDIR: ID of the connection that receives invalidation messages instead; 0 for none, -1 without
 * tracking.
 */
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'

export const clientGetredir = command<CommandContext>({
  name: 'GETREDIR',
  group: 'connection',
  since: '6.0.0',
  arity: 2,
  summary: "Tells which connection gets this one's invalidations: 0 itself, -1 without tracking.",
  complexity: 'O(1)',
  flags: ['noscript', 'loading', 'stale', 'sentinel'],
  route: 'any',
  run({ client, reply }) {
    reply.integer(client.tracking?.redirect ?? -1)
  },
})
