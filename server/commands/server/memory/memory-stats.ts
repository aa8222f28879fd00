/** MEMORY STATS: the figures of INFO memory for programs. */
import { command } from '../../../../shared/command/command.ts'
import type { NodeContext } from '../../../subsystems.ts'

export const memoryStats = command<NodeContext>({
  name: 'STATS',
  group: 'server',
  since: '4.0.0',
  arity: 2,
  summary: 'Breaks down the memory in use, as a map.',
  complexity: 'O(N) for N connections and databases.',
  flags: [],
  tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
  run: (ctx, args) => ctx.node.lazyCode.memoryStats().replyStats(ctx, args),
})
