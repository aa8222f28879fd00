import { command, type KeySpec } from '../../../shared/command/command.ts'
import { keyBit } from '../../../shared/command/found-keys.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { NodeContext } from '../../subsystems.ts'

/** The key to sort, and the keys that BY and GET may name, which SORT and SORT_RO share. */
export const sortKeySpecs: KeySpec[] = [
  { flags: ['RO', 'access'], begin: { index: 1 }, find: { last: 0, step: 1, limit: 0 } },
  {
    flags: ['RO', 'access'],
    begin: 'unknown',
    find: 'unknown',
    notes: 'BY and GET read keys whose names are made from the elements.',
  },
]

export const SORT_COMPLEXITY = 'O(N*log(N)) for N elements, even with LIMIT; O(N) if BY turns sorting off.'

export const SORT_SYNTAX =
  'key [BY pattern#1] [offset_count=LIMIT (offset:integer count:integer)] [GET pattern#1]... ' +
  'order=[ASC|DESC] [sorting=ALPHA]'

export const sort = command<NodeContext>({
  name: 'SORT',
  group: 'generic',
  since: '1.0.0',
  arity: -2,
  summary: "Orders a collection's elements, by themselves or by other keys; can store the result.",
  complexity: SORT_COMPLEXITY,
  syntax: `${SORT_SYNTAX} [STORE destination:key#2]`,
  flags: ['write', 'denyoom', 'movablekeys'],
  categories: ['@set', '@sortedset', '@list', '@dangerous'],
  keys: [
    ...sortKeySpecs,
    {
      flags: ['OW', 'update'],
      begin: 'unknown',
      find: 'unknown',
      notes: 'The destination follows STORE, which has no fixed place among the options.',
    },
  ],
  getKeys(args, found) {
    const store = storeArgument(args)
    found.add(1, keyBit.RO | keyBit.access)
    if (store !== 0) found.add(store, keyBit.OW | keyBit.update)
    return true
  },
  run(ctx, args) {
    ctx.node.lazyCode.sort().sortKey(ctx, args, false)
  },
})

/** The argument after the last STORE, 0 for none; arguments of other options are skipped. */
function storeArgument(args: Args): number {
  let store = 0
  for (let i = 2; i < args.argc; i++) {
    if (args.is(i, 'LIMIT')) i += 2
    else if (args.is(i, 'GET') || args.is(i, 'BY')) i++
    else if (args.is(i, 'STORE') && i + 1 < args.argc) store = ++i
  }
  return store
}
