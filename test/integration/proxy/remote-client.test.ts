/* A proxy or relay on the server's machine is no way around protected mode. remote-client.ts asks. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { env, isolation, obstacle } from '../../lab/sandbox.ts'

test.skipIf(obstacle() !== undefined)('a remote client stays remote, and has its own address', async () => {
  const program = [process.execPath, join(import.meta.dirname, 'remote-client.ts')]
  const options = { env, timeout: 120_000, killSignal: 'SIGKILL' } as const
  const { stdout } = await promisify(execFile)('unshare', [...isolation, ...program], options)
  expect(JSON.parse(stdout)).toEqual({
    relay: expect.stringMatching(/^-DENIED/),
    beforeRedis: expect.stringMatching(/^DENIED/),
    proxy: expect.stringMatching(/^DENIED .*protected mode/),
    opened: 'OK',
    info: expect.stringContaining(' addr=10.0.0.9:'),
    debug: expect.stringContaining('not allowed'),
  })
})
