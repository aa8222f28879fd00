/*
 * The worker's image: bytes of the main thread, split anywhere, with copied records inserted between its
 * entries.
 */
import { describe, expect, test } from 'vitest'
import { Keyspace } from '../../../server/keyspace/keyspace.ts'
import { RecordCopies } from '../../../server/keyspace/snapshot/record-copies.ts'
import { WorkerImage } from '../../../server/persistence/worker-image.ts'
import { RdbWriter } from '../../../server/rdb/write/rdb-writer.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { SeededRandom } from '../../simulation/world/random.ts'
import { put, read } from '../rdb/recorder.ts'

/** A copy of the record that holds `value` under `key`. */
function copyOfRecord(db: number, key: string, value: string): RecordCopies {
  const keyspace = new Keyspace(1, { below: () => 0, hex: () => '' })
  const [name, text] = [latin1Bytes(key), latin1Bytes(value)]
  keyspace.databases[0]!.writeKey(name, 0, name.length)
  keyspace.databases[0]!.set(text, 0, text.length, -1)
  const copies = new RecordCopies(new ArrayBuffer(4096))
  copies.add(db, keyspace.records)
  return copies
}

/** The entries of a stream, each key with its database. */
function entries(rdb: Uint8Array): string[] {
  let db = -1
  return read(rdb).events.flatMap(event => {
    const selected = /^db (\d+)$/.exec(event)
    if (selected !== null) db = Number(selected[1])
    const key = /^((?:main|copy)\d+)=(?:v+|400000 bytes) -1/.exec(event)
    return key === null ? [] : [`${db} ${key[1]}`]
  })
}

describe('an image of two threads', () => {
  test.each([1, 2, 3, 4, 5, 6, 7, 8])('has every entry whole, in its database (seed %i)', seed => {
    const random = SeededRandom.fromState(seed)
    const chunks: Buffer[] = []
    const order = { rdb: {}, policy: 'noeviction', now: 0, lfuDecayMinutes: 1 }
    const image = new WorkerImage(order, (chunk, length) => {
      chunks.push(Buffer.from(chunk.subarray(0, length)))
    })
    // What the main thread writes, and where its entries end.
    const written: Buffer[] = []
    const keep = (chunk: Uint8Array, length: number): void => {
      written.push(Buffer.from(chunk.subarray(0, length)))
    }
    const main = new RdbWriter(keep, { compression: false })
    const ends: { at: number; db: number }[] = []
    const expected: string[] = []
    main.header()
    let selected = -1
    for (let n = 0; n < 30; n++) {
      const db = random.below(3)
      if (db !== selected) main.selectDb(db)
      selected = db
      const value = Buffer.alloc(random.below(4) === 0 ? 400_000 : 50, 'v')
      put(main, `main${n}`, value)
      expected.push(`${db} main${n}`)
      ends.push({ at: main.bytesWritten, db })
    }
    main.flush()
    const bytes = Buffer.concat(written)
    let told = { at: 0, db: -1 }
    let copied = 0
    for (let at = 0; at <= bytes.length;) {
      const size = Math.min(random.below(90_000), bytes.length - at)
      // The main thread knows which entries end in the bytes that it passes on.
      told = ends.findLast(end => end.at <= at + size) ?? told
      image.take(bytes.subarray(at, at + size), told.at, told.db)
      at += size
      if (image.isFree) {
        const db = random.below(3)
        image.write(copyOfRecord(db, `copy${copied}`, 'vvvvv'))
        expected.push(`${db} copy${copied++}`)
      }
      if (at === bytes.length) break
    }
    expect(image.isFree).toBe(true)
    image.finish()
    expect(entries(Buffer.concat(chunks)).toSorted()).toEqual(expected.toSorted())
    expect(copied).toBeGreaterThan(3)
  })
})
