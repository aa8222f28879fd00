/* What a release offered by name stays: surface.txt lists it, and may only grow. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { surfaceOf } from './survey.ts'
import { here } from './tree.ts'

const listed = readFileSync(join(import.meta.dirname, 'surface.txt'), 'utf8')
  .split('\n')
  .filter(Boolean)
const found = await surfaceOf(here)
const without = (lines, others) => [...new Set(lines).difference(new Set(others))]

const CORRECTED = [
  // The first release answered it by mistake: no sentinel of Redis or Valkey has it, and ours has no keys.
  /^sentinel command client\|no-touch/,
  // Only its type was wrong: it is listed as a counter too, with the same name and value.
  /^server metric redis_expired_time_cap_reached_total gauge$/,
]

test('nothing that was released is gone', () => {
  const advice =
    'Users depend on these: bring them back. No line may be removed from test/released/surface.txt'
  expect(
    without(listed, found).filter(line => !CORRECTED.some(pattern => pattern.test(line))),
    advice,
  ).toEqual([])
})

test('everything new is listed', () => {
  const advice = 'To list these, run: make dist && node test/released/record-surface.ts'
  expect(without(found, listed), advice).toEqual([])
})
