/* Copies that reach a real worker while the main thread is in the middle of an entry. */
import { expect, test } from 'vitest'
import { SnapshotStream } from '../../../server/io/threads/snapshot-stream.ts'
import type { Records } from '../../../server/keyspace/records.ts'
import type { Turns } from '../../../server/scheduler/turns.ts'
import { withView } from '../../../shared/bytes/view.ts'

const PATIENCE = { timeout: 20_000 }
const ORDER = { rdb: null, policy: 'noeviction', now: 0, lfuDecayMinutes: 1 }

test('they leave room for the rest of the entry, and follow it', async () => {
  const pieces: Uint8Array[] = []
  const ended = Promise.withResolvers<string | null>()
  let hasRoom = false
  const stream: SnapshotStream = new SnapshotStream({ begin() {} } as Turns, ORDER, [], {
    piece(bytes) {
      pieces.push(bytes)
      stream.resume()
    },
    sent() {},
    room() {
      hasRoom = true
    },
    ended: ended.resolve,
  })
  const entry = Buffer.alloc(600_000, '=')
  const half = entry.length / 2
  const bytes = withView(Buffer.alloc(1000, 'v'))
  const key = { meta: 0, expireAt: -1, bytes, keyAt: 0, keyLength: 1 }
  const record = { ...key, valueBytes: bytes, valueAt: 0, valueLength: bytes.length } as unknown as Records

  stream.whole(0, 0, true)
  stream.write(entry, half)
  for (let n = 0; n < 1000; n++) stream.copy(0, record)
  await expect.poll(() => [hasRoom, stream.waiting], PATIENCE).toEqual([true, 0])

  stream.whole(entry.length, 0, false)
  stream.write(entry, half)
  stream.finish()
  expect([await ended.promise, stream.waiting]).toEqual([null, 0])
  const [, after] = Buffer.concat(pieces).toString().split(entry.toString())
  expect(after!.match(/\r\nSET\r\n/g)).toHaveLength(1000)
})
