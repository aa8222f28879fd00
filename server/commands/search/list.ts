import { visibleIndexes } from './rights.ts'
import { searchCommand } from './search-command.ts'

export const ftList = searchCommand({
  name: 'FT._LIST',
  arity: 1,
  summary: 'Gives the names of the indexes that the user may query.',
  complexity: 'O(N log N) for N indexes.',
  flags: ['readonly'],
  categories: ['@admin'],
  run(ctx, args) {
    const { reply, server } = ctx
    const names = server.metadata
      .entries('index')
      .map(([name]) => name)
      .filter(visibleIndexes(ctx, args))
    reply.set(names.length)
    for (const name of names.sort()) reply.bulkText(name)
  },
})
