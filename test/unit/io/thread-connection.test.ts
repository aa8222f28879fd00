/* What counts as unsent on a connection of an I/O thread, and who is told when that changes. */
import { expect, test } from 'vitest'
import { ThreadConnection } from '../../../server/io/net/threads/thread-connection.ts'

const KB = 1024
const bytes = Buffer.alloc(1024 * KB)

function connected() {
  const heard: string[] = []
  const thread = { streamWindow: 2048 * KB, reply() {}, stream() {}, order() {}, afterwards() {} }
  const connection = new ThreadConnection(thread, 0, 9, { remoteHost: undefined, addr: '', laddr: '' })
  connection.open({ data() {}, closed() {}, stalled: () => heard.push('stalled') })
  return { connection, heard }
}

test('replies on their way count beyond 256 KiB, and all of them during a stall', () => {
  const { connection, heard } = connected()
  connection.send(bytes, 0, 200 * KB)
  expect(connection.pending()).toBe(0)
  connection.send(bytes, 0, 100 * KB)
  expect(connection.pending()).toBe(44 * KB)
  connection.drained(() => heard.push('drained'))
  connection.progressed(290 * KB, true)
  expect([connection.pending(), connection.unread(), heard]).toEqual([10 * KB, 10 * KB, ['stalled']])
  connection.progressed(10 * KB, false)
  expect([connection.pending(), heard]).toEqual([0, ['stalled', 'drained']])
})

test("a replica's stream has a larger window, and is continued after a stall that began later", () => {
  const { connection, heard } = connected()
  const write = () => connection.write(bytes, 0, bytes.length, () => heard.push('taken'))
  expect([write(), write(), write()]).toEqual([true, true, false])
  connection.progressed(1024 * KB, false)
  expect([connection.pending(), heard]).toEqual([0, ['taken']])
  connection.progressed(1024 * KB, true)
  expect([connection.pending(), heard]).toEqual([1024 * KB, ['taken']])
  connection.progressed(1024 * KB, false)
  expect([connection.pending(), heard]).toEqual([0, ['taken', 'taken']])
})
