import type { Args } from '../../../shared/resp/args.ts'
import { quoted, SearchError } from '../../search/error.ts'
import { allowedKeys } from '../../search/visibility.ts'
import type { NodeContext } from '../../subsystems.ts'
import { searchCommand } from './search-command.ts'

export const ftDropindex = searchCommand({
  name: 'FT.DROPINDEX',
  arity: -2,
  summary: 'Removes an index and its aliases; with DD, or if it is temporary, also its documents.',
  complexity: 'O(1), or with DD O(N) for N documents, which are deleted at once.',
  syntax: 'index [DD]',
  flags: ['write'],
  categories: ['@dangerous'],
  run: (ctx, args) => dropIndex(ctx, args, false),
})

/** `deletes`: what happens to the documents without an option. A Redis primary adds _FORCEKEEPDOCS. */
export function dropIndex(ctx: NodeContext, args: Args, deletes: boolean): void {
  const { catalog } = ctx.node.search
  let withKeys = deletes || catalog.ownsDocuments(args.text(1))
  for (let i = 2; i < args.argc; i++) {
    if (args.is(i, '_FORCEKEEPDOCS') || (deletes && args.is(i, 'KEEPDOCS'))) withKeys = false
    else if (!deletes && args.is(i, 'DD')) withKeys = true
    // Clients send an empty argument for none.
    else if (args.len[i] !== 0) throw new SearchError(`Unknown argument ${quoted(args.text(i))}`)
  }
  if (!withKeys) catalog.drop(args.text(1))
  else if (ctx.db.index !== 0) throw new SearchError('ERR Documents are deleted only from within database 0')
  else catalog.dropWithKeys(ctx, args.text(1), allowedKeys(ctx, args, 'write'))
  ctx.reply.ok()
}
