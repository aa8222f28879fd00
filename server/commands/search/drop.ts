import { dropIndex } from './dropindex.ts'
import { searchCommand } from './search-command.ts'

export const ftDrop = searchCommand({
  name: 'FT.DROP',
  arity: -2,
  summary: 'Removes an index, and without KEEPDOCS the keys of its documents.',
  complexity: 'O(N) for N documents, which are deleted at once; O(1) with KEEPDOCS.',
  syntax: 'index [KEEPDOCS]',
  flags: ['write'],
  categories: ['@dangerous'],
  deprecated: { since: '8.0.0', replacedBy: '`FT.DROPINDEX`' },
  run: (ctx, args) => dropIndex(ctx, args, true),
})
