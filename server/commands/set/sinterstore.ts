import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { SET_INTSET, SET_LISTPACK } from '../../values/set/set.ts'
import { storeNothing } from '../keys/store-result.ts'
import { addCommon, bySize } from './intersection.ts'
import { inheritTimes } from './member-times.ts'
import { reclaimSets } from './open-set.ts'
import { beginResult, storeKeys, storeSet } from './result.ts'
import { readSources } from './sources.ts'

export const sinterstore = command<ServerContext>({
  name: 'SINTERSTORE',
  group: 'set',
  since: '1.0.0',
  arity: -3,
  summary: 'Stores what SINTER would list as a set, and tells its size.',
  complexity: 'O(K*N) for K sets, the smallest with N members.',
  syntax: 'destination:key key#1...',
  flags: ['write', 'denyoom'],
  keys: storeKeys('RW'),
  run(ctx, args) {
    reclaimSets(ctx, args, 2, args.argc)
    const found = readSources(ctx, args, 2, args.argc)
    if (found === null) return
    const sources = bySize(found)
    if (sources === null) return storeNothing(ctx, args, 1)
    const ofIntegers = sources[0]!.sets.encoding === SET_INTSET
    const result = beginResult(ctx, args, 1, ofIntegers ? SET_INTSET : SET_LISTPACK)
    addCommon(sources, result)
    inheritTimes(sources, result, Math.min)
    storeSet(ctx, args, result, 'sinterstore')
  },
})
