/* How far back the command log reaches: the backlog's size, and further while a reader still needs it. */
import { expect, test } from 'vitest'
import { CommandLog } from '../../../server/log/command-log.ts'

const MIB = 1024 * 1024
const piece = Buffer.alloc(64 * 1024)

function write(log: CommandLog, bytes: number): void {
  for (let left = bytes; left > 0; left -= piece.length) log.append(piece, 0, piece.length)
}

test('without readers the history is as long as it is to be', () => {
  const log = new CommandLog()
  write(log, 5 * MIB)
  expect([log.start, log.covers(4 * MIB), log.covers(4 * MIB - 1)]).toEqual([4 * MIB, true, false])
})

test('while a reader waits, others can continue from there too; then it is short again', () => {
  const log = new CommandLog()
  write(log, 3 * MIB)
  const slow = { offset: log.end }
  const quick = { offset: log.end }
  log.addReader(slow)
  log.addReader(quick)
  write(log, 10 * MIB)
  quick.offset = log.end
  expect([log.length(), log.covers(3 * MIB)]).toEqual([10 * MIB, true])
  log.removeReader(slow)
  expect([log.length(), log.memory()]).toEqual([MIB, MIB])
})

test('a new history does not reach into the one before, whoever still reads that', () => {
  const log = new CommandLog()
  log.addReader({ offset: 0 })
  write(log, 2 * MIB)
  log.beginHistory()
  write(log, 2 * MIB)
  expect(log.length()).toBe(2 * MIB)
})

test('a steady stream of writes needs no new memory', () => {
  const log = new CommandLog()
  const reader = { offset: 0 }
  const blocks = new Set<ArrayBufferLike>()
  log.addReader(reader)
  for (; log.end < 20 * MIB; reader.offset = log.end) {
    write(log, piece.length)
    blocks.add(log.read(reader.offset, 1).buffer)
  }
  expect(blocks.size).toBeLessThan(8)
})

test.each(['stays', 'leaves', 'leaves at its offset', 'stays through a reset'])(
  'bytes on their way are kept for a reader that %s',
  how => {
    // The middle and the end of a block.
    for (const length of [1000, MIB / 4]) {
      const log = new CommandLog()
      const reader = { offset: 0 }
      const bytes = Buffer.alloc(length, 'x')
      log.addReader(reader)
      log.append(bytes, 0, length)
      const sending = log.read(0, length)
      reader.offset = length
      write(log, 3 * MIB)
      if (how === 'leaves') log.removeReader(reader)
      if (how === 'leaves at its offset') log.removeReader(reader, length)
      if (how === 'stays through a reset') {
        log.reset(100 * MIB)
        reader.offset = log.end
      }
      write(log, 3 * MIB)
      expect(bytes.equals(sending)).toBe(true)
    }
  },
)

test('what a slow reader needed is released, but for some spare blocks and the one it may be sending', () => {
  const log = new CommandLog()
  const released: ArrayBufferLike[] = []
  log.letGo = memory => released.push(memory)
  const reader = { offset: 0 }
  log.addReader(reader)
  write(log, 11 * MIB)
  const sending = log.read(0, MIB)
  reader.offset = sending.length
  log.trim()
  expect(log.release()).toBe(false)
  log.removeReader(reader, reader.offset)
  while (log.release());
  expect(released).toHaveLength(40 - 1 - 4)
  expect(released).not.toContain(sending.buffer)
  expect(log.read(log.start, MIB)).toHaveLength(MIB / 4)
})

test('a reader that leaves at the end does not keep the blocks of a slower one from being released', () => {
  const log = new CommandLog()
  const [slow, quick] = [{ offset: 0 }, { offset: 0 }]
  log.addReader(slow)
  log.addReader(quick)
  write(log, 11 * MIB)
  quick.offset = log.end
  log.removeReader(quick)
  log.removeReader(slow, 0)
  let released = 0
  while (log.release()) released++
  expect(released).toBe(40 - 4)
})

test('nothing is released that a reader may have been ahead of its offset for', () => {
  const log = new CommandLog()
  const reader = { offset: 0 }
  log.addReader(reader)
  write(log, 11 * MIB)
  log.removeReader(reader)
  expect(log.release()).toBe(false)
})
