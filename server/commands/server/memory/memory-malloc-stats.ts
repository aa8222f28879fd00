/** MEMORY MALLOC-STATS: statistics of the arena as text. */
import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'

export const memoryMallocStats = command<ServerContext>({
  name: 'MALLOC-STATS',
  group: 'server',
  since: '4.0.0',
  arity: 2,
  summary: 'Tells how many bytes the arena uses, and how many it holds from the system.',
  complexity: 'O(1)',
  flags: [],
  tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
  run({ reply, server }) {
    const { arena } = server.keyspace
    reply.verbatim(
      'txt',
      `arena: ${arena.used} bytes in use, ${arena.resident()} bytes held from the system\n`,
    )
  },
})
