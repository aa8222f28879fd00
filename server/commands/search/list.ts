import { searchCommand } from './search-command.ts'

export const ftList = searchCommand({
  name: 'FT._LIST',
  arity: 1,
  summary: 'Gives the names of all indexes.',
  complexity: 'O(N log N) for N indexes.',
  flags: ['readonly'],
  categories: ['@admin'],
  run({ reply, server }) {
    const names = server.metadata.entries('index').map(([name]) => name)
    reply.set(names.length)
    for (const name of names.sort()) reply.bulkText(name)
  },
})
