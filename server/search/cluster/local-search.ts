/** What the cluster uses of a node's own query engine (`server/search/search.ts`). */

import type { Command } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Aggregations } from '../aggregate/aggregations.ts'
import type { Catalog } from '../catalog.ts'
import type { Indexes } from '../indexes.ts'
import type { Timing } from '../runner.ts'
import type { Answer, Task } from '../steps.ts'
import type { Visibility } from '../visibility.ts'

export interface LocalSearch {
  readonly indexes: Indexes
  readonly catalog: Catalog
  readonly aggregations: Aggregations
  readonly defaultDialect: number
  visibility(ctx: ServerContext, args: Args): Visibility
  run(ctx: ServerContext, steps: Task<Answer>, timing: Timing): void
}

export function changesDefinitions({
  group,
  flags,
  keys,
}: Pick<Command<never>, 'group' | 'flags' | 'keys'>): boolean {
  return group === 'search' && flags.includes('write') && keys === undefined
}
