/**
 * SUNIONCARD from Redis 8.10; Valkey has none. APPROX counts with a HyperLogLog, which takes 16 KiB whatever
 * the size of the sets and has a standard error of 0.81%.
 */
import { command, countedKeys } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { ranks, workbench } from '../hyperloglog/open-hyperloglog.ts'
import { countUnion, readCardinality } from './cardinality.ts'
import type { Source } from './sources.ts'

export const sunioncard = command<ServerContext>({
  name: 'SUNIONCARD',
  group: 'set',
  since: '8.10.0',
  arity: -3,
  summary: 'Counts what SUNION would list, up to an optional limit. APPROX only estimates.',
  complexity: 'O(N) for N members in all the sets.',
  syntax: 'numkeys:integer key... [APPROX] [LIMIT limit:integer]',
  flags: ['readonly', 'movablekeys'],
  keys: countedKeys(1, 'RO', 'access'),
  run(ctx, args) {
    const asked = readCardinality(ctx, args, 'APPROX')
    if (asked === null) return
    const { sources, limit, approximate } = asked
    ctx.reply.integer(
      approximate ? Math.min(limit, estimateUnion(sources)) : countUnion(ctx, args, sources, limit),
    )
  },
})

function estimateUnion(sources: readonly (Source | null)[]): number {
  ranks.fill(0)
  for (const source of sources) {
    if (source === null) continue
    const { sets } = source
    const { element } = sets
    for (let p = sets.walk(0); p !== -1; p = sets.walk(p)) {
      workbench.hash(element.bytes, element.off, element.len)
      const { index, rank } = workbench
      if (rank > ranks[index]!) ranks[index] = rank
    }
  }
  return workbench.countRanks(ranks)
}
