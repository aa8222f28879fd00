/* What the table of sessions forgets, it knows to have forgotten. */
import { expect, test } from 'vitest'
import { addItem, SessionTable } from '../../../server/log/session-table.ts'
import { ByteQueue } from '../../../shared/bytes/byte-queue.ts'

const idOf = (n: number): string => String(n).padStart(12)

/** Session n logs the reply to its first request, at the offset n. */
function record(n: number, reply: string): Uint8Array {
  const bytes = new ByteQueue()
  addItem(bytes, idOf(n), n, 0, 1, 2 + reply.length)
  const at = bytes.extend(2 + reply.length)
  bytes.buf.write(reply, bytes.buf.writeUInt16BE(reply.length, at))
  return bytes.buf.subarray(0, bytes.end)
}

function tableOf(sessions: number, reply: string): SessionTable {
  const table = new SessionTable()
  for (let n = 1; n <= sessions; n++) {
    table.stage(record(n, reply))
    table.commit()
  }
  return table
}

test('with too many sessions, it is complete only after those that have gone', () => {
  const { entries, completeFrom } = tableOf(65_537, '+OK\r\n')
  expect([entries.has(idOf(completeFrom)), entries.has(idOf(completeFrom + 1))]).toEqual([false, true])
})

test('with too many bytes, the oldest sessions keep only their numbers', () => {
  const { entries } = tableOf(1200, 'x'.repeat(60_000))
  expect([1, 1200].map(n => entries.get(idOf(n))!).map(each => [each.last, each.after(0).length])).toEqual([
    [1, 0],
    [1, 1],
  ])
})

test('a snapshot has the numbers, and no reply', () => {
  const field = tableOf(2, '+secret\r\n').snapshot()!
  const table = new SessionTable()
  expect(table.snapshot()).toBeNull()
  table.replace(field)
  expect([field.includes('secret'), table.completeFrom, table.entries.get(idOf(2))!.last]).toEqual([
    false,
    1,
    1,
  ])
})

test('after a record that is cut short, nothing is known', () => {
  const bytes = record(2, '+OK\r\n')
  for (let end = 1; end < bytes.length; end++) {
    const table = tableOf(1, '+OK\r\n')
    table.apply(bytes, 0, end)
    expect([table.entries.size, table.completeFrom]).toEqual([0, Number.POSITIVE_INFINITY])
  }
})
