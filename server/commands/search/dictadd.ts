import { textsOf } from '../../search/words.ts'
import { searchCommand } from './search-command.ts'

export const ftDictadd = searchCommand({
  name: 'FT.DICTADD',
  arity: -3,
  summary: 'Puts words into a dictionary for FT.SPELLCHECK, and counts the new ones.',
  complexity: 'O(N) for N words given.',
  syntax: 'dictionary word...',
  flags: ['write', 'denyoom'],
  run: ({ reply }, args, { indexes }) =>
    reply.integer(indexes.lexicon.addWords(args.text(1), textsOf(args, 2))),
})
