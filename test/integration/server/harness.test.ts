/* The processes of the tests end before their directories are removed. */
import { existsSync } from 'node:fs'
import { expect, test } from 'vitest'
import { removeDirectory, startHoldfast } from '../../support/servers.ts'

test('a temporary directory lasts until the last server in it has stopped', async () => {
  const first = await startHoldfast()
  await first.kill9()
  const second = await startHoldfast({ directory: first.directory })
  await first.stop()
  expect(existsSync(first.directory)).toBe(true)
  await second.stop()
  expect(existsSync(first.directory)).toBe(false)
})

test('removing a directory stops its servers, and no others', async () => {
  const [inside, outside] = await Promise.all([startHoldfast(), startHoldfast()])
  await removeDirectory(inside.directory)
  expect([inside.exitCode, outside.isRunning]).toEqual([0, true])
})
