/** LASTSAVE: Unix time of the last successful save. */
import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'

export const lastsave = command<ServerContext>({
  name: 'LASTSAVE',
  group: 'server',
  since: '1.0.0',
  arity: 1,
  summary: 'Tells when a snapshot was last saved, in Unix seconds.',
  complexity: 'O(1)',
  flags: ['loading', 'stale', 'fast'],
  route: 'shards:min',
  categories: ['@admin', '@dangerous'],
  tips: ['nondeterministic_output'],
  run({ reply, server }) {
    reply.integer(Math.floor(server.lastSave / 1000))
  },
})
