import { searchCommand } from './search-command.ts'

export const ftSpellcheck = searchCommand({
  name: 'FT.SPELLCHECK',
  arity: -3,
  summary: 'Proposes corrections for those words of a query that no document has.',
  complexity: 'O(W) for each such word, with W words in the index and the dictionaries.',
  syntax:
    'index query [DISTANCE distance:integer] [TERMS (inclusion=(INCLUDE|EXCLUDE) dictionary)] ' +
    '[DIALECT dialect:integer]',
  flags: ['readonly'],
  route: 'query:any',
  run: (ctx, args, search) => search.code.queryLocally(search, ctx, 'FT.SPELLCHECK', args),
})
