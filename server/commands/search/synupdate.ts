import { textsOf } from '../../search/words.ts'
import { searchCommand } from './search-command.ts'

export const ftSynupdate = searchCommand({
  name: 'FT.SYNUPDATE',
  arity: -4,
  summary: 'Puts words into a group whose members find each other in an index.',
  complexity: 'O(N) for N words.',
  syntax: 'index group [SKIPINITIALSCAN] word...',
  flags: ['write', 'denyoom'],
  run({ reply }, args, { catalog, indexes }) {
    // Queries look synonyms up, so there is no scan to skip.
    const words = textsOf(args, args.is(3, 'SKIPINITIALSCAN') ? 4 : 3)
    indexes.lexicon.addSynonyms(catalog.resolve(args.text(1)), args.text(2), words)
    reply.ok()
  },
})
