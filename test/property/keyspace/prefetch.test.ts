// Prefetching runs only in large tables. It must leave no trace, whatever was looked up before it.
import { expect, it } from 'vitest'
import { prefetchKeys } from '../../../server/keyspace/table/prefetch.ts'
import { Args } from '../../../shared/resp/args.ts'
import { World } from './world.ts'

const KEYS = 30_000

it.each([false, true])('keys are found and removed as without it, by slot: %s', bySlot => {
  const { db, dice } = new World(1, bySlot)
  // One slot has many keys, the others have few or none.
  const name = (n: number) => (n % 2 === 0 ? `{tag}${n}` : `key:${n}`)
  const present = new Set<string>()
  for (let n = 0; n < KEYS; n++) {
    const args = Args.of(name(n))
    db.write(args, 0)
    db.set(args.buf, args.off[0]!, args.len[0]!, -1)
    present.add(name(n))
  }
  for (const count of [3, 31, 32, 33, 100, 5000]) {
    const keys = Array.from({ length: count }, () => name(dice.below(2 * KEYS)))
    keys[0] = [...present][count]!
    const args = Args.ofList(keys)
    db.peek(args, 0)
    prefetchKeys(db.table, args, 0, 1)
    for (const [i, key] of keys.entries()) {
      const found = db.writeToRemove(args, i) !== 0
      expect(found).toBe(present.delete(key))
      if (found) db.remove()
    }
  }
  expect(db.table.count).toBe(present.size)
  expect([...present].filter(key => db.presence(Buffer.from(key)) !== 'live')).toEqual([])
})
