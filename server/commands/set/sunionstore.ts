import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { SET_INTSET } from '../../values/set/set.ts'
import { inheritTimes } from './member-times.ts'
import { reclaimSets } from './open-set.ts'
import { beginResult, storeKeys, storeSet } from './result.ts'
import { readSources } from './sources.ts'
import { addAll } from './union.ts'

export const sunionstore = command<ServerContext>({
  name: 'SUNIONSTORE',
  group: 'set',
  since: '1.0.0',
  arity: -3,
  summary: 'Stores what SUNION would list as a set, and tells its size.',
  complexity: 'O(N) for N members in all the sets.',
  syntax: 'destination:key key#1...',
  flags: ['write', 'denyoom'],
  keys: storeKeys('OW'),
  run(ctx, args) {
    reclaimSets(ctx, args, 2, args.argc)
    const sources = readSources(ctx, args, 2, args.argc)
    if (sources === null) return
    const result = beginResult(ctx, args, 1, SET_INTSET)
    addAll(sources, result)
    inheritTimes(sources, result, Math.max)
    storeSet(ctx, args, result, 'sunionstore')
  },
})
