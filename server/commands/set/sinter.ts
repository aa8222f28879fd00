import { command, manyKeys } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { bySize, commonPlaces } from './intersection.ts'
import { replyMembersAt } from './reply-members.ts'
import { readSources } from './sources.ts'

export const sinter = command<ServerContext>({
  name: 'SINTER',
  group: 'set',
  since: '1.0.0',
  arity: -2,
  summary: 'Lists the members that all the sets have in common.',
  complexity: 'O(K*N) for K sets, the smallest with N members.',
  syntax: 'key...',
  flags: ['readonly'],
  tips: ['nondeterministic_output_order'],
  keys: manyKeys(1, 1, 'RO', 'access'),
  run(ctx, args) {
    const { reply } = ctx
    const found = readSources(ctx, args, 1, args.argc)
    if (found === null) return
    const sources = bySize(found)
    if (sources === null) return reply.set(0)
    // The reply begins with its length: collects places first, then reads the members again.
    replyMembersAt(reply, sources[0]!.sets, commonPlaces(sources))
  },
})
