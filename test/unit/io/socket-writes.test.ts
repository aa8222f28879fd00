// Bytes that go directly to a descriptor and bytes that wait in Node's stream, on real sockets.
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { setImmediate as round } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ReplicaSockets } from '../../../server/io/threads/replica-sockets.ts'
import { duplicate } from '../../../shared/io/libc.ts'
import { Connection } from '../../../shared/io/net/connection.ts'
import { descriptorOf } from '../../../shared/io/net/socket-handle.ts'
import { writeNow } from '../../../shared/io/net/write-now.ts'

/** Half of it is more than the system's buffers hold. */
const bytes = randomBytes(48_000_000)
const PIECE = 60_000

async function pair(): Promise<{ ours: Socket; theirs: Socket }> {
  const server = createServer({ pauseOnConnect: true }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const theirs = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [ours] = await once(server, 'connection')
  server.close()
  onTestFinished(() => {
    for (const socket of [ours, theirs]) socket.destroy()
  })
  return { ours, theirs }
}

/** Passes one half of the bytes to `send`, a piece in each round of the event loop. */
async function sendHalf(half: 0 | 1, send: (from: number, to: number) => void): Promise<void> {
  const size = bytes.length / 2
  for (let at = half * size; at < (half + 1) * size; at += PIECE) {
    send(at, at + PIECE)
    await round()
  }
}

test('a client that reads late gets every byte in order', async () => {
  const { ours, theirs } = await pair()
  const connection = new Connection(ours)
  const send = (from: number, to: number) => connection.send(bytes, from, to)
  await sendHalf(0, send)
  expect(connection.pending()).toBeGreaterThan(0)
  const received = buffer(theirs)
  await sendHalf(1, send)
  connection.end()
  expect((await received).equals(bytes)).toBe(true)
})

test('so does each replica, whatever the others do', async () => {
  const pairs = await Promise.all([pair(), pair(), pair()])
  const [quick, slow, lost] = pairs
  const descriptors = pairs.map(({ ours }) => duplicate(descriptorOf(ours)))
  for (const { ours } of pairs) ours.destroy()
  let sent = 0
  const count = (more: number): void => {
    sent += more
  }
  const sockets = new ReplicaSockets(descriptors, count, () => {})
  const reused = Buffer.alloc(PIECE)
  const send = (from: number, to: number) => sockets.write(reused, bytes.copy(reused, 0, from, to))
  const received = [buffer(quick.theirs)]
  await sendHalf(0, send)
  expect(sockets.hasRoom).toBe(false)
  lost.theirs.destroy()
  received.push(buffer(slow.theirs))
  await sendHalf(1, send)
  await new Promise<void>(resolve => sockets.end(resolve))
  expect((await Promise.all(received)).map(all => all.equals(bytes))).toEqual([true, true])
  expect(sent).toBe(bytes.length)
})

test('each connection that had to wait reports when it has room again, and no other', async () => {
  const pairs = await Promise.all([pair(), pair(), pair()])
  const reported: number[] = []
  for (const [i, { ours }] of pairs.entries()) {
    const connection = new Connection(ours)
    connection.write(bytes, 0, i === 0 ? 1 : bytes.length, () => reported.push(i))
    connection.end()
  }
  for (const { theirs } of pairs) await buffer(theirs)
  expect(reported).toEqual([1, 2])
})

test('a closed socket does not write to the next owner of its descriptor', async () => {
  const [closed, next] = await Promise.all([pair(), pair()])
  const fd = descriptorOf(next.ours)
  closed.ours.destroy()
  expect([closed, next].map(({ ours }) => writeNow(ours, fd, bytes, 0, 5))).toEqual([0, 5])
})

test('a closing connection waits for a peer that reads, and gives up one that does not', async () => {
  const [slow, deaf] = await Promise.all([pair(), pair()])
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  onTestFinished(() => void vi.useRealTimers())
  const [patient, lost] = [slow, deaf].map(({ ours }) => new Connection(ours)) as [Connection, Connection]
  let heard = 0
  for (const connection of [patient, lost]) {
    connection.open({ data: () => heard++, closed: () => {} })
    connection.write(bytes, 0, bytes.length)
    connection.end()
  }
  let received = 0
  slow.theirs.on('data', chunk => {
    received += chunk.length
  })
  // Between two looks, more is read than the system's buffers hold.
  for (const mark of [15_000_000, 30_000_000]) {
    deaf.theirs.on('error', () => {}).write('PING\r\n')
    while (received < mark) await once(slow.theirs, 'data')
    vi.advanceTimersByTime(30_000)
  }
  expect([patient.socket.destroyed, lost.socket.destroyed, heard]).toEqual([false, true, 0])
  await once(slow.theirs, 'end')
  expect(received).toBe(bytes.length)
})
