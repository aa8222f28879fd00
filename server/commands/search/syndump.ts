import { searchCommand } from './search-command.ts'

export const ftSyndump = searchCommand({
  name: 'FT.SYNDUMP',
  arity: 2,
  summary: 'Gives each word that has synonyms in an index, with its groups.',
  complexity: 'O(N) for N words.',
  syntax: 'index',
  flags: ['readonly'],
  run({ reply }, args, { catalog, indexes }) {
    const words = indexes.lexicon.groupsByWord(catalog.resolve(args.text(1)))
    reply.map(words.size)
    for (const [word, groups] of words) {
      reply.bulkText(word)
      reply.array(groups.size)
      for (const group of groups) reply.bulkText(group)
    }
  },
})
