/* Replacing a small file on the real disk, at once and in the background. */
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { writeFileLater, writeFileNow } from '../../../shared/io/disk/small-files.ts'

const NEW = Buffer.from('new')
let directory: string
let path: string

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'holdfast-small-'))
  path = join(directory, 'file')
})
afterEach(() => rmSync(directory, { recursive: true }))

describe.each([
  ['at once', async () => writeFileNow(path, NEW)],
  [
    'in the background',
    () =>
      writeFileLater(path, NEW).then(
        () => null,
        (error: Error) => error.message,
      ),
  ],
])('%s', (_, replace) => {
  test('a private file stays private', async () => {
    writeFileSync(path, 'old', { mode: 0o600 })
    expect(await replace()).toBeNull()
    expect([readFileSync(path, 'latin1'), statSync(path).mode & 0o777]).toEqual(['new', 0o600])
  })

  test('neither a new file nor one that was is readable for all', async () => {
    for (const was of [null, 0o644]) {
      if (was !== null) chmodSync(path, was)
      expect(await replace()).toBeNull()
      expect(statSync(path).mode & 0o007).toBe(0)
    }
  })

  test('nothing is written through a link of either name', async () => {
    const other = join(directory, 'other')
    writeFileSync(other, 'old')
    for (const link of [path, `${path}.${process.pid}.tmp`]) symlinkSync(other, link)
    expect(await replace()).toBeNull()
    expect([readFileSync(path, 'latin1'), readFileSync(other, 'latin1')]).toEqual(['new', 'old'])
  })

  test('a failure names its cause and leaves no temporary file', async () => {
    mkdirSync(path)
    expect([await replace(), readdirSync(directory)]).toEqual(['Is a directory', ['file']])
  })
})
