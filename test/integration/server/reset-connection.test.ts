// Node reads the stack trace of every error of a socket. That must not load the source map.
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { expect, test } from 'vitest'
import { plain } from '../../support/reply.ts'
import { startHoldfast } from '../../support/servers.ts'

test('a client that resets its connection makes the server read no file', async () => {
  const server = await startHoldfast()
  const bytesRead = () => Number(/rchar: (\d+)/.exec(readFileSync(`/proc/${server.pid}/io`, 'latin1'))![1])
  const observer = await server.connect()
  const socket = connect(server.port, '127.0.0.1')
  socket.write('CLIENT SETNAME rude\r\n')
  await once(socket, 'data')
  const before = bytesRead()
  // The server must find the reset when it writes the reply: then its own code is in the trace.
  process.kill(server.pid, 'SIGSTOP')
  socket.write('PING\r\n')
  await once(socket.resetAndDestroy(), 'close')
  process.kill(server.pid, 'SIGCONT')
  const clients = async () => plain(await observer.send('CLIENT', 'LIST'))
  await expect.poll(clients).not.toContain('rude')
  expect(bytesRead() - before).toBeLessThan(100_000)
  observer.close()
  await server.stop()
})
