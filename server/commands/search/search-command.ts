/** What the commands of the query engine share: their group, and that a SearchError is their reply. */

import type { Command } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Search } from '../../search/search.ts'
import { checkRequestSize } from '../../search/words.ts'
import type { NodeContext } from '../../subsystems.ts'

interface SearchCommand extends Omit<Command<NodeContext>, 'group' | 'since' | 'run'> {
  run(ctx: NodeContext, args: Args, search: Search): void
}

export function searchCommand({ run, ...definition }: SearchCommand): Command<NodeContext> {
  return {
    ...definition,
    group: 'search',
    since: '8.0.0',
    run(ctx, args) {
      const { search } = ctx.node
      search.attempt(ctx, () => {
        checkRequestSize(args)
        run(ctx, args, search)
      })
    },
  }
}
