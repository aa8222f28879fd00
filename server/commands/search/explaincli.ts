import { searchCommand } from './search-command.ts'

export const ftExplaincli = searchCommand({
  name: 'FT.EXPLAINCLI',
  arity: -3,
  summary: 'FT.EXPLAIN with each line as an element of an array.',
  complexity: 'O(N) for N clauses.',
  syntax: 'index query [DIALECT dialect:integer]',
  flags: ['readonly'],
  run({ reply }, args, search) {
    const lines = search.code.explain(search, args)
    reply.array(lines.length)
    for (const line of lines) reply.bulkText(line)
  },
})
