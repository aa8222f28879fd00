/** In a cluster, a command that changes or reads an index concerns all shards (server/search/cluster). */

import type { Command } from '../../../shared/command/command.ts'
import { changesDefinitions } from '../../search/cluster/local-search.ts'
import { isReplayed } from '../../search/stored.ts'
import { checkRequestSize } from '../../search/words.ts'
import type { NodeContext } from '../../subsystems.ts'

export function inCluster(definition: Command<NodeContext>): Command<NodeContext> {
  const command: Command<NodeContext> = definition.keys ? definition : { route: 'any', ...definition }
  const { name, route, run } = command
  const isQuery = route?.startsWith('query:')
  if (run === undefined || !(isQuery || changesDefinitions(command))) return command
  return {
    ...command,
    run(ctx, args) {
      const { clusterSearch, search } = ctx.node
      if (clusterSearch === null || isReplayed(ctx.server)) return run(ctx, args)
      const { shards } = clusterSearch
      const plain = (): void => run(ctx, args)
      search.attempt(ctx, () => {
        checkRequestSize(args)
        if (isQuery) shards.query(ctx, name, args, plain)
        else shards.changes.run(ctx, name, args, plain)
      })
    },
  }
}
