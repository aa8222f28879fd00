/** FT.CURSOR: the further rows of an FT.AGGREGATE or FT.HYBRID with WITHCURSOR. */
import { type Command, command } from '../../../shared/command/command.ts'
import { helpCommand } from '../../../shared/command/help.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { quoted, SearchError } from '../../search/error.ts'
import type { NodeContext } from '../../subsystems.ts'
import { searchCommand } from './search-command.ts'

function idOf(args: Args): number {
  const id = args.integer(3)
  if (Number.isNaN(id)) throw new SearchError('Bad cursor ID')
  return id
}

const read = searchCommand({
  name: 'READ',
  arity: -4,
  summary: "Gives a cursor's next rows, and its ID again, or 0 after the last.",
  complexity: 'O(N) for the N documents that it takes to make the rows.',
  syntax: 'index cursor-id:integer [COUNT read-size:integer]',
  flags: ['readonly'],
  route: 'first',
  tips: ['nondeterministic_output', 'request_policy:special'],
  run(ctx, args, search) {
    if (args.argc > 4 && !args.is(4, 'COUNT'))
      throw new SearchError(`Unknown argument ${quoted(args.text(4))}`)
    if (args.argc !== 4 && args.argc !== 6) throw new SearchError(errors.syntax)
    const count = args.argc === 6 ? args.integer(5) : 0
    if (!(count >= 0)) throw new SearchError(`Bad value for COUNT: ${quoted(args.text(5))}`)
    const index = search.indexes.get(args.text(2))
    const { steps, timeoutMs } = search.aggregations.read(index, idOf(args), ctx.client.user, count)
    search.run(ctx, steps, { timeoutMs })
  },
})

const remove = searchCommand({
  name: 'DEL',
  arity: 4,
  summary: 'Closes a cursor before its last row.',
  complexity: 'O(1)',
  syntax: 'index cursor-id:integer',
  flags: ['readonly'],
  route: 'first',
  tips: ['request_policy:special'],
  run({ client, reply }, args, { aggregations, indexes }) {
    aggregations.delete(indexes.get(args.text(2)), idOf(args), client.user)
    reply.ok()
  },
})

const collect = searchCommand({
  name: 'GC',
  arity: -3,
  summary: 'Closes now the cursors that have outlived their MAXIDLE, and counts them.',
  complexity: 'O(N) for N cursors.',
  syntax: 'index [cursor-id:integer]',
  flags: ['readonly'],
  route: 'first',
  tips: ['nondeterministic_output'],
  run: ({ reply }, _, { aggregations }) => reply.integer(aggregations.cron()),
})

export const ftCursor: Command<NodeContext> = command<NodeContext>({
  name: 'FT.CURSOR',
  group: 'search',
  since: '8.0.0',
  arity: -2,
  summary: 'Reads or closes the cursor of an aggregation.',
  complexity: 'That of the subcommand.',
  flags: [],
  subcommands: [remove, collect, helpCommand({ group: 'search', since: '8.0.0' }), read],
})
