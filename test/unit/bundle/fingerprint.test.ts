// dist/ is rebuilt when the content of the sources changes, not their times.
import { mkdirSync, mkdtempSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { fingerprint } from '../../../bundle/bundle.ts'

const directory = mkdtempSync(join(tmpdir(), 'holdfast-fingerprint-'))
afterAll(() => rmSync(directory, { recursive: true }))

test('it follows content and names at every depth, and no times', () => {
  const file = join(directory, 'deep/er/a.ts')
  mkdirSync(join(directory, 'deep/er'), { recursive: true })
  writeFileSync(file, 'one')
  const first = fingerprint([directory])
  utimesSync(file, 1, 1)
  expect(fingerprint([directory])).toBe(first)
  writeFileSync(file, 'two')
  utimesSync(file, 1, 1)
  const second = fingerprint([directory])
  expect(second).not.toBe(first)
  renameSync(file, join(directory, 'deep/er/b.ts'))
  const third = fingerprint([directory])
  expect([first, second]).not.toContain(third)
  writeFileSync(join(directory, 'c.ts'), '')
  expect(fingerprint([directory])).not.toBe(third)
})
