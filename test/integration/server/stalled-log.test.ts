// A reader of the log that stalls (a full log shipper, a pager) does not stop a server or a sentinel.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, constants, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { node, program } from '../../support/programs.ts'
import { RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'

/** Each request logs about as many bytes as it has. */
const loud = {
  server: (text: string) => ['DEBUG', 'LOG', text],
  sentinel: (text: string) => ['SENTINEL', 'SET', 'm', 'auth-user', text],
}

test.each([
  ['server', 'pipe'],
  ['server', 'socket'],
  ['server', 'logfile'],
  ['sentinel', 'pipe'],
] as const)('a %s goes on while nobody reads its %s', async (kind, output) => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-stalled-'))
  const [fifo, config] = [join(directory, 'fifo'), join(directory, 'conf')]
  execFileSync('mkfifo', [fifo])
  const reader = openSync(fifo, constants.O_RDONLY | constants.O_NONBLOCK)
  const writer = openSync(fifo, 'w')
  const port = await freePort()
  const own = kind === 'server' ? 'enable-debug-command yes\nwarm-up no' : 'sentinel monitor m 127.0.0.1 1 1'
  writeFileSync(
    config,
    `port ${port}\nbind 127.0.0.1\n${own}\nlogfile "${output === 'logfile' ? fifo : ''}"\n`,
  )
  const child = spawn(node, [program(kind), config], {
    cwd: directory,
    stdio: ['ignore', output === 'socket' ? 'pipe' : writer, 'inherit'],
  })
  onTestFinished(async () => {
    if (child.kill('SIGKILL')) await once(child, 'exit')
    for (const fd of [reader, writer]) closeSync(fd)
    rmSync(directory, { recursive: true })
  })
  const client = await vi.waitFor(() => RawClient.connect({ port }), { timeout: 30_000 })
  for (let i = 0; i < 20; i++) {
    expect(plain(await client.send(...loud[kind](`${i}`.padEnd(100_000, 'x'))))).toBe('OK')
  }
  expect(plain(await client.send('PING'))).toBe('PONG')
})
