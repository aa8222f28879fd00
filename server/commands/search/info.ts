import { answering } from '../../search/steps.ts'
import { searchCommand } from './search-command.ts'

export const ftInfo = searchCommand({
  name: 'FT.INFO',
  arity: 2,
  summary: 'Describes an index: its definition, its size, and how far it is built.',
  complexity: 'O(F) for F fields, and O(N) for N documents if the user may not read all keys.',
  syntax: 'index',
  flags: ['readonly'],
  route: 'query:any',
  run(ctx, args, search) {
    const { describeIndex, writeDescription } = search.code
    const index = search.indexes.get(args.text(1), 'Unknown index name')
    const steps = describeIndex(index, search.visibility(ctx, args))
    const cursors = search.aggregations.statistics(index)
    search.run(
      ctx,
      answering(steps, (reply, all) => writeDescription(reply, all.set('cursor_stats', cursors))),
    )
  },
})
