// A unix socket never listens with the permissions of the umask (CVE-2023-45145).
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync, statSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { listen } from '../../../shared/io/net/listener.ts'

test('a unix socket has its mode before anybody can connect', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-listener-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const path = join(directory, 'socket')
  const opening = listen({ path, mode: 0o600 }, 10, socket => socket.end('hello'))
  expect(statSync(path).mode & 0o777).toBe(0o600)
  const server = await opening
  expect(String(await once(connect(path), 'data'))).toBe('hello')
  server.close()
  expect(existsSync(path)).toBe(false)
})
