/**
 * Checks a confined user's rights to an index (server/search/rights.ts). That comes before everything else,
 * because a replica of a cluster passes changes on under its own login.
 */
import { selectorsOf } from '../../../shared/acl/reach.ts'
import type { Command } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { changesDefinitions } from '../../search/cluster/local-search.ts'
import { isReplayed } from '../../search/stored.ts'
import { checkRequestSize } from '../../search/words.ts'
import type { NodeContext } from '../../subsystems.ts'

export function withRights(command: Command<NodeContext>, name: string = command.name): Command<NodeContext> {
  const { run, subcommands } = command
  if (subcommands !== undefined)
    return { ...command, subcommands: subcommands.map(each => withRights(each, name)) }
  const changes = changesDefinitions(command)
  return {
    ...command,
    run(ctx, args) {
      const selectors = isReplayed(ctx.server) ? null : selectorsOf(ctx, args, 0)
      if (selectors === null) return run!(ctx, args)
      const { search } = ctx.node
      search.attempt(ctx, () => {
        checkRequestSize(args)
        search.code.checkRights(ctx, search.catalog, args, selectors, name, changes)
        run!(ctx, args)
      })
    },
  }
}

/** Tests the names in a list of indexes: a user sees those that it may query. */
export function visibleIndexes(ctx: NodeContext, args: Args): (index: string) => boolean {
  const selectors = selectorsOf(ctx, args, 0)
  return index =>
    selectors === null ||
    ctx.node.search.code.allowsIndex(selectors, ctx.node.search.catalog.prefixesOf(index) ?? [''], 'query')
}

/** For a command that changes an index only in some cases. @throws SearchError */
export function checkChange(ctx: NodeContext, args: Args, index: string): void {
  const selectors = isReplayed(ctx.server) ? null : selectorsOf(ctx, args, 0)
  if (selectors !== null)
    ctx.node.search.code.checkIndex(selectors, index, ctx.node.search.catalog.prefixesOf(index), 'change')
}
