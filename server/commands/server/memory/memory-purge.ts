/**
 * MEMORY PURGE: compacts the arena, whatever `activedefrag` says, and returns all free memory to the system.
 * Redis does only the latter. On a large server, most of the pass follows the reply, in the background.
 */
import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'

/** Steps of compaction before the reply: about a tenth of a second, enough for a million small keys. */
const STEPS = 2000

export const memoryPurge = command<ServerContext>({
  name: 'PURGE',
  group: 'server',
  since: '4.0.0',
  arity: 2,
  summary: 'Compacts the arena and hands its free pages back to the system.',
  complexity: 'O(N) for N blocks; all but a bounded part runs in the background.',
  flags: [],
  route: 'shards:same',
  tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
  run({ reply, server }) {
    const { arena, compaction } = server.keyspace
    compaction.begin(true)
    for (let n = 0; n < STEPS && compaction.step(); n++);
    arena.purge()
    reply.ok()
  },
})
