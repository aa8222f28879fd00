import type { Args } from '../../../shared/resp/args.ts'
import { SearchError } from '../../search/error.ts'
import { textsOf } from '../../search/words.ts'
import type { NodeContext } from '../../subsystems.ts'
import { searchCommand } from './search-command.ts'

export const ftAlter = searchCommand({
  name: 'FT.ALTER',
  arity: -5,
  summary: 'Adds fields to an index.',
  complexity: 'O(K) for K keys in the database, which are scanned in the background.',
  syntax:
    'index [SKIPINITIALSCAN] SCHEMA! ADD! ' +
    '(field [AS alias] field-type=(TEXT|TAG|NUMERIC|GEO|VECTOR) [option...])...',
  flags: ['write', 'denyoom'],
  run: (ctx, args) => alterIndex(ctx, args, false),
})

export function alterIndex(ctx: NodeContext, args: Args, ifNew: boolean): void {
  const skipsScan = args.is(2, 'SKIPINITIALSCAN')
  const at = skipsScan ? 3 : 2
  if (!args.is(at, 'SCHEMA') || !args.is(at + 1, 'ADD'))
    throw new SearchError('FT.ALTER takes only SCHEMA ADD')
  ctx.node.search.catalog.alter(args.text(1), textsOf(args, at + 2), { ifNew, skipsScan })
  ctx.reply.ok()
}
