import { textsOf } from '../../search/words.ts'
import { searchCommand } from './search-command.ts'

export const ftDictdel = searchCommand({
  name: 'FT.DICTDEL',
  arity: -3,
  summary: 'Takes words out of a dictionary, and counts those that it had.',
  complexity: 'O(N) for N words given.',
  syntax: 'dictionary word...',
  flags: ['write'],
  run: ({ reply }, args, { indexes }) =>
    reply.integer(indexes.lexicon.deleteWords(args.text(1), textsOf(args, 2))),
})
