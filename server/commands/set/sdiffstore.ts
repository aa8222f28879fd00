import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { SET_INTSET } from '../../values/set/set.ts'
import { storeNothing } from '../keys/store-result.ts'
import { addDifference, differenceOf } from './difference.ts'
import { inheritTimes } from './member-times.ts'
import { reclaimSets } from './open-set.ts'
import { beginResult, storeKeys, storeSet } from './result.ts'
import { readSources } from './sources.ts'

export const sdiffstore = command<ServerContext>({
  name: 'SDIFFSTORE',
  group: 'set',
  since: '1.0.0',
  arity: -3,
  summary: 'Stores what SDIFF would list as a set, and tells its size.',
  complexity: 'O(N) for N members in all the sets.',
  syntax: 'destination:key key#1...',
  flags: ['write', 'denyoom'],
  keys: storeKeys('OW'),
  run(ctx, args) {
    reclaimSets(ctx, args, 2, args.argc)
    const found = readSources(ctx, args, 2, args.argc)
    if (found === null) return
    const sources = differenceOf(found)
    if (sources === null) return storeNothing(ctx, args, 1)
    const result = beginResult(ctx, args, 1, SET_INTSET)
    addDifference(sources, result)
    inheritTimes([sources[0]!], result, Math.min)
    storeSet(ctx, args, result, 'sdiffstore')
  },
})
