/* surface.txt is a snapshot of all that Holdfast offers by name, so that a reader of a change sees what it adds or removes. */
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

test('surface.txt lists what the programs offer', () => {
  const advice =
    'Run "make dist && node test/released/record-surface.ts". A line that goes needs a step in upgrading.md'
  expect({ gone: without(listed, found), added: without(found, listed) }, advice).toEqual({
    gone: [],
    added: [],
  })
})
