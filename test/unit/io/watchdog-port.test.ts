/* The start of the watchdog's thread. */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { expect, onTestFinished, test, vi } from 'vitest'
import { SystemWatchdog } from '../../../server/io/threads/watchdog-port.ts'

test('where a ulimit leaves no memory for the thread, the server goes on without it and says so once', () => {
  const warnings: string[] = []
  const log = { warning: text => warnings.push(text) }
  const watchdog = new SystemWatchdog({ peers: () => null } as never, log as never)
  vi.spyOn(fs, 'readFileSync').mockReturnValue('Max data size 1048576\n')
  syncBuiltinESMExports()
  onTestFinished(() => {
    vi.restoreAllMocks()
    syncBuiltinESMExports()
  })
  for (const limitMs of [1000, 2000]) watchdog.instruct({ watchers: [], limitMs, source: '' })
  expect(warnings).toEqual([expect.stringContaining('ulimit -v or ulimit -d leaves no memory for a thread')])
})
