import { command, manyKeys } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { SET_INTSET, SET_TABLE } from '../../values/set/set.ts'
import { replyMembers } from './reply-members.ts'
import { beginResult, replyResult } from './result.ts'
import { readSources } from './sources.ts'
import { addAll, addFiltered } from './union.ts'

export const sunion = command<ServerContext>({
  name: 'SUNION',
  group: 'set',
  since: '1.0.0',
  arity: -2,
  summary: 'Lists the members that are in any of the sets, each once.',
  complexity: 'O(N) for N members in all the sets.',
  syntax: 'key...',
  flags: ['readonly'],
  tips: ['nondeterministic_output_order'],
  keys: manyKeys(1, 1, 'RO', 'access'),
  run(ctx, args) {
    const { reply } = ctx
    const sources = readSources(ctx, args, 1, args.argc)?.filter(source => source !== null)
    if (sources === undefined) return
    if (sources.length === 0) return reply.set(0)
    const largest = sources.reduce((a, b) => (b.sets.length() > a.sets.length() ? b : a))
    const others = sources.filter(source => source.ref !== largest.ref)
    if (others.length === 0) {
      reply.set(largest.sets.length())
      return replyMembers(reply, largest.sets)
    }
    const packed = sources.every(source => source.sets.encoding === SET_INTSET)
    if (largest.sets.encoding === SET_TABLE) {
      const rest = beginResult(ctx, args, 1, SET_TABLE)
      addFiltered(others, largest.sets, false, rest, Infinity)
      return replyResult(ctx, rest, largest.sets)
    }
    const result = beginResult(ctx, args, 1, packed ? SET_INTSET : SET_TABLE, 2 * largest.sets.length())
    addAll(sources, result)
    replyResult(ctx, result)
  },
})
