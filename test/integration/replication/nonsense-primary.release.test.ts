/*
 * A primary that talks nonsense is named in the log, and asked again. The cases run at the same time, because
 * each waits a second for the next attempt.
 */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { test } from 'vitest'
import { startHoldfast } from '../../support/servers.ts'
import { ask } from '../persistence/saving-fixture.ts'

const host = '127.0.0.1'
const full = `+FULLRESYNC ${'a'.repeat(40)} 0\r\n`
/** Replies to a handshake, and to its last request with `answer`. */
const handshake = (answer: string) => (socket: Socket) => {
  let said = ''
  socket.on('data', chunk => {
    said += chunk.toString('latin1')
    if (/\bPING\b/i.test(said)) socket.write('+PONG\r\n')
    if (/version/.test(said)) socket.write('+OK\r\n+OK\r\n-ERR Unrecognized\r\n')
    if (/PSYNC/.test(said)) socket.write(answer, 'latin1')
    if (/PING|version|PSYNC/i.test(said)) said = ''
  })
}

test.concurrent.for<[string, (socket: Socket) => void, RegExp]>([
  [
    'at once',
    socket => socket.write('HTTP/1.1 400 Bad Request\r\n'),
    /Error reply to PING from master: 'HTTP/,
  ],
  ['without line ends', socket => socket.write('x'.repeat(5000)), /a line without end that begins with 'xxx/],
  ['with bytes', socket => socket.write(Buffer.alloc(3000, 200)), /without end that begins with '\?\?\?/],
  ['after PSYNC', handshake('+WHAT\r\n'), /Unexpected reply to PSYNC from master: \+WHAT/],
  [
    'in FULLRESYNC',
    handshake('+FULLRESYNC short 0\r\n'),
    /Unexpected reply to PSYNC from master: \+FULLRESYNC/,
  ],
  ['before the payload', handshake(`${full}hello\r\n`), /first byte is not '\$' \(we received 'hello'\)/],
  ['as the payload', handshake(`${full}$9\r\nNOT REDIS`), /wrong signature of an RDB stream/],
  [
    'with a value of a type we do not know',
    handshake(`${full}$40\r\nREDIS0010\xfe\0\x07\x06module\x81${'\x44'.repeat(8)}${'\0'.repeat(12)}`),
    /Failed trying to load the MASTER synchronization DB.*module/,
  ],
  [
    'behind the payload',
    handshake(`${full}$EOF:${'b'.repeat(40)}\r\nREDIS0010\xff${'\0'.repeat(8)}cc`),
    /does not end as announced/,
  ],
  ['too short a payload', handshake(`${full}$18\r\nREDIS0010\xfe`), /link is never complete|connection lost/],
  [
    'in the stream',
    handshake(`${full}$18\r\nREDIS0010\xff${'\0'.repeat(8)}*1\r\n!nonsense\r\n`),
    /Protocol error from master/,
  ],
  [
    'inline in the stream',
    handshake(`${full}$18\r\nREDIS0010\xff${'\0'.repeat(8)}set a b\r\n`),
    /Protocol error from master: an inline command, 'set'/,
  ],
  [
    'an unknown continuation',
    handshake('+CONTINUE zzz\r\n'),
    /Unexpected reply to PSYNC from master: \+CONTINUE zzz/,
  ],
])('%s', async ([name, talk, expected], { expect, onTestFinished }) => {
  const primary = createServer(socket => {
    talk(socket.on('error', () => {}))
    if (name === 'too short a payload') {
      socket.on('data', request => request.includes('PSYNC') && socket.end())
    }
  })
  await once(primary.listen(0, host), 'listening')
  onTestFinished(() => void primary.close())
  const { port } = primary.address() as AddressInfo
  const replica = await startHoldfast({ args: ['--replicaof', `${host} ${port}`] })
  await expect.poll(() => replica.output).toMatch(expected)
  const attempts = () => replica.output.split('onnecting to MASTER').length - 1
  if (!/wrong signature|as announced/.test(expected.source)) await expect.poll(attempts).toBeGreaterThan(1)
  if (name === 'too short a payload') {
    await expect.poll(() => replica.output).toContain(`Reconnecting to MASTER ${host}:${port} after failure`)
  }
  expect(await ask(replica, 'PING')).toBe('+PONG')
  if (name.endsWith('in the stream')) {
    expect(await ask(replica, 'REPLICAOF', 'NO', 'ONE')).toContain("command 'protocol-error'")
    await ask(replica, 'CONFIG', 'SET', 'replica-promote-diverged', 'yes')
  }
  await ask(replica, 'REPLICAOF', 'NO', 'ONE')
  expect(await ask(replica, 'SET', 'still', 'serving')).toBe('+OK')
  await replica.stop()
})
