/* The `maxmemory` of a release's servers. The amounts are MiB. */
import { expect, test } from 'vitest'
import {
  backupBufferOf,
  lackOfMemory,
  maxmemoryInForce,
  maxmemoryOf,
  needsOf,
  steadied,
} from '../../../cli/kubernetes/state/memory.ts'
import { MIB, memoryOf, STATE } from '../../support/kubernetes/states.ts'

test.each([
  [1024, {}, true, 0, 672],
  [512, {}, false, 0, 288],
  [512, {}, true, 0, 236],
  [512, { isCluster: true }, true, 0, 236],
  [512, { isCluster: true }, true, 288, 288],
  [512, { isComputed: false }, true, 0, 288],
  [512, {}, false, 236, 236],
  [512, {}, true, 288, 288],
  [512, {}, true, 672, 288],
  [1024, { hasBackups: true }, true, 0, 564],
  [1024, { hasBackups: true }, true, 600, 600],
  [1024, { hasBackups: true }, true, 672, 672],
  [256, {}, true, 0, 48],
  [256, { hasBackups: true }, false, 0, 96],
  [200, {}, true, 0, 54],
])('a limit of %i with %j, a proxy (%s) and %i before gives %i', (limit, more, hasProxy, had, wanted) => {
  expect(maxmemoryOf(memoryOf(limit, more), hasProxy, had * MIB) / MIB).toBe(wanted)
})

test('a full server of a new release fits into its limit, with a proxy and backups', () => {
  for (let limit = 512; limit < 32_768; limit += 61) {
    const maxmemory = maxmemoryOf(memoryOf(limit, { hasBackups: true }), true, 0)
    expect((maxmemory * 1.15 + backupBufferOf(maxmemory)) / MIB + 176 + 64 + 64).toBeLessThanOrEqual(limit)
  }
})

test('the needs of the data are rounded up, and data that may be evicted needs only a limit', () => {
  expect(needsOf(1201 * MIB, false)).toEqual({ maxmemory: 1300 * MIB, limit: 1428 * MIB })
  expect(needsOf(0.5 * MIB, true)).toEqual({ maxmemory: 0, limit: 129 * MIB })
})

test.each([
  [400, false, 512, true],
  [280, false, 512, false],
  [300, true, 512, false],
  [400, true, 512, true],
  // A release that is full must be able to restart its pods.
  [900, false, 1024, false],
])('%i of data (evicted: %s) with a limit of %i are refused: %s', (used, evicts, limit, isRefused) => {
  const lack = lackOfMemory(memoryOf(limit), { ...STATE, needs: needsOf(used * MIB, evicts) })
  expect(lack).toEqual(isRefused ? expect.stringContaining(`hold ${used} MiB, which do not fit`) : null)
})

test.each([
  [1024, 100, 672, 672],
  [1024, 100, 0, 779],
  [0, 100, 672, 672],
  [640, 384, 672, 445],
  [512, 288, 672, null],
  [1024, 500, 672, 500],
])(
  '400 of data, a limit of %i, a value of %i and %i before: it starts with %s',
  (limit, value, had, wanted) => {
    const memory = { ...memoryOf(limit), isComputed: false, maxmemory: value * MIB }
    const bytes = maxmemoryInForce(memory, {
      ...STATE,
      maxmemory: had * MIB,
      needs: needsOf(400 * MIB, false),
    })
    expect(bytes && Math.floor(bytes / MIB)).toBe(wanted)
  },
)

test('the needs follow data that grows, and data that shrinks by more than a tenth', () => {
  const needs = (mebibytes: number) => needsOf(mebibytes * 2 ** 20, false)
  const after = [510, 460, 440].map(now => steadied(needs(500), needs(now)))
  expect([...after, steadied(needs(500), null)]).toEqual([510, 500, 440, 500].map(needs))
})
