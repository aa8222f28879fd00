import { searchCommand } from './search-command.ts'

export const ftDictdump = searchCommand({
  name: 'FT.DICTDUMP',
  arity: 2,
  summary: 'Gives the words of a dictionary in order.',
  complexity: 'O(N log N) for N words.',
  syntax: 'dictionary',
  flags: ['readonly'],
  run({ reply }, args, { indexes }) {
    const words = [...(indexes.lexicon.dictionary(args.text(1)) ?? [])].sort()
    reply.set(words.length)
    for (const word of words) reply.bulkText(word)
  },
})
