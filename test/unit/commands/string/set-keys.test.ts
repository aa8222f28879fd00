// The reply of COMMAND GETKEYSANDFLAGS for SET, as in redis-server 7.0.15.
import { expect, it } from 'vitest'
import { set } from '../../../../server/commands/string/set.ts'
import { FoundKeys, keyFlags } from '../../../../shared/command/found-keys.ts'
import { Args } from '../../../../shared/resp/args.ts'

it.each([
  ['SET k v', ['OW', 'update']],
  ['SET k get', ['OW', 'update']],
  ['SET k v EX 10', ['OW', 'update']],
  ['SET k v EX 10 get', ['RW', 'access', 'update']],
])('%s uses its key as %j', (request, flags) => {
  const found = new FoundKeys()
  set.getKeys(Args.of(...request.split(' ')), found)
  expect([found.count, found.at[0], keyFlags(found.use[0])]).toEqual([1, 1, flags])
})
