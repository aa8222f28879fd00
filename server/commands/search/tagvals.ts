import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { SearchError } from '../../search/error.ts'
import { answering } from '../../search/steps.ts'
import { searchCommand } from './search-command.ts'

export const ftTagvals = searchCommand({
  name: 'FT.TAGVALS',
  arity: 3,
  summary: 'Gives every tag that a document has in a TAG field.',
  complexity: 'O(N) for N tags.',
  syntax: 'index field',
  flags: ['readonly'],
  route: 'query:any',
  categories: ['@dangerous'],
  run(ctx, args, search) {
    const { fieldNamed, tagValues } = search.code
    const index = search.indexes.get(args.text(1), 'Unknown Index name')
    const field = fieldNamed(index.definition, args.text(2))
    if (field?.type !== 'TAG')
      throw new SearchError(field === undefined ? 'No such field' : 'Not a tag field')
    search.run(ctx, answering(tagValues(index, field, search.visibility(ctx, args)), writeTags))
  },
})

function writeTags(reply: ReplyWriter, tags: readonly string[]): void {
  reply.set(tags.length)
  for (const tag of tags) reply.bulkText(tag)
}
