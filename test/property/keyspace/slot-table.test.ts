// The table of a cluster node, compared with a Map while slots appear, outgrow a segment, shrink and vanish.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { EXPIRES } from '../../../server/keyspace/records.ts'
import { BucketReader, COPIES_BYTES } from '../../../server/keyspace/snapshot/bucket-reader.ts'
import { CollectionCopies } from '../../../server/keyspace/snapshot/collection-copies.ts'
import { CopiedRecord, RecordCopies } from '../../../server/keyspace/snapshot/record-copies.ts'
import { keySlot, SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { withView } from '../../../shared/bytes/view.ts'
import { Shaker } from '../../support/shaker.ts'
import { World } from './world.ts'

/** The definition, bit by bit. */
function slotOf(key: string): number {
  const tag = /^[^{]*\{([^}]+)\}/.exec(key)
  let crc = 0
  for (const byte of Buffer.from(tag?.[1] ?? key, 'latin1')) {
    crc ^= byte << 8
    for (let bit = 0; bit < 8; bit++) crc = ((crc << 1) ^ (crc & 0x8000 ? 0x1021 : 0)) & 0xffff
  }
  return crc % SLOT_COUNT
}

/** The tags of the first and the last slot. */
const EDGES = ['{06S}', '{6ZJ}']
const KEYS = 9000

/** Two thirds of the keys share a slot, some share a few others, and the rest are scattered. */
class SlotWorld extends World {
  constructor(seed: number, keys = 0) {
    super(seed, true)
    for (let n = 0; n < keys; n++) this.insert(this.name(n))
  }

  override name(n: number): string {
    if (n % 3 !== 0) return `{hot}${n}`
    return n % 2 === 0 ? `k${n}` : `${[...EDGES, '{a}', '{b}', '{c}'][n % 5]}${n}`
  }

  /** Also guesses slots as routing does, right or wrong. */
  override step(keys: number, grow: number): void {
    this.keyspace.slots.expected = [-1, 0, slotOf('hot'), slotOf('a')][this.dice.below(4)]!
    super.step(keys, grow)
  }

  override verify(): void {
    super.verify()
    const bySlot = Map.groupBy(this.model.keys(), slotOf)
    const { slots } = this.keyspace
    const listed = new Map<number, string[]>()
    for (let slot = slots.counts.next(0); slot < SLOT_COUNT; slot = slots.counts.next(slot + 1)) {
      const keys = slots.recordsOf(slot, Number.POSITIVE_INFINITY).map(ref => this.keyOf(ref))
      if (keys.length !== this.keyspace.keysInSlot(slot)) throw new Error(`slot ${slot} is miscounted`)
      listed.set(slot, keys.sort())
    }
    const expiring = new Int32Array(SLOT_COUNT)
    slots.each(ref => {
      if ((this.keyspace.records.word0(ref) & EXPIRES) !== 0) expiring[slotOf(this.keyOf(ref))]!++
    })
    expect(expiring.findIndex((count, slot) => count !== slots.expiring[slot])).toBe(-1)
    const sorted = [...bySlot].sort(([a], [b]) => a - b).map(([slot, keys]) => [slot, keys.sort()])
    expect(JSON.stringify([...listed])).toBe(JSON.stringify(sorted))
  }

  /** Removes most keys, or brings them back: the hot slot's segments merge or split. */
  swing(n: number, grow: boolean): void {
    if (n % 40 === 0) return
    if (grow) this.insert(this.name(n))
    else this.remove(this.name(n))
  }
}

async function forSeeds(check: (seed: number) => void): Promise<void> {
  await fc.assert(fc.property(fc.noBias(fc.integer({ min: 1, max: 2 ** 30 })), check), {
    numRuns: Number(process.env.SLOT_RUNS ?? 1),
    endOnFailure: true,
  })
}

describe('the slot of a key', () => {
  it('is what Redis answers', () => {
    const keys = ['123456789', 'foo', '{user1000}.following', 'foo{}{bar}', 'foo{{bar}}zap', '', ...EDGES]
    const slots = keys.map(key => keySlot(Buffer.from(key), 0, key.length))
    expect(slots).toEqual([12739, 12182, 3443, 8363, 4015, 0, 0, 16383])
  })

  it('is the same with and without a view, wherever the braces are', async () => {
    const byte = fc.oneof(fc.constantFrom(0x7b, 0x7d, 0x7a, 0xfb), fc.nat(255), fc.nat(255), fc.nat(255))
    await fc.assert(
      fc.property(fc.array(byte, { maxLength: 24, size: 'max' }), bytes => {
        const buf = Buffer.from([0x7b, ...bytes, 0x7d, 0x7d])
        const expected = slotOf(buf.latin1Slice(1, 1 + bytes.length))
        expect([keySlot(buf, 1, bytes.length), keySlot(withView(buf), 1, bytes.length)]).toEqual([
          expected,
          expected,
        ])
      }),
      { numRuns: 2000 },
    )
  })
})

describe('a table by slot', () => {
  it('holds what a Map would while blocks move, and an empty slot has no memory', async () => {
    await forSeeds(seed => {
      const world = new SlotWorld(seed, KEYS)
      const shaker = new Shaker(world.keyspace, seed)
      for (const grow of [6, 0]) {
        for (let n = 0; n < 5000; n++) {
          world.step(KEYS, grow)
          if (n % 8 === 0) shaker.shake(2)
        }
        expect(shaker.pass()).toBe(0)
        shaker.letGo()
        world.verify()
      }
      for (const key of [...world.model.keys()]) world.remove(key)
      shaker.letGo()
      world.verify()
      expect(world.db.table.overhead()).toBe(0)
    })
  })

  it('is freed by a flush', () => {
    const world = new SlotWorld(1, 20_000)
    world.flush()
    world.insert('again')
    world.verify()
  })

  it.each([false, true])('shows SCAN every key that stays (growing: %s)', async grow => {
    await forSeeds(seed => {
      const world = new SlotWorld(seed, KEYS)
      if (grow) for (let n = 0; n < KEYS; n++) world.swing(n, false)
      const seen = new Set<string>()
      const hot = slotOf('hot') * 2 ** 32
      let cursor = 0
      let n = -world.dice.below(grow ? 50 : 3000)
      do {
        cursor = world.db.table.scan(cursor, ref => seen.add(world.keyOf(ref)))
        for (let i = 0; i < 40 && cursor > hot && n < KEYS; i++, n++) if (n >= 0) world.swing(n, grow)
      } while (cursor !== 0)
      expect(n).toBe(KEYS)
      const staying = Array.from({ length: KEYS / 40 }, (_, i) => world.name(i * 40))
      expect(staying.filter(key => !seen.has(key))).toEqual([])
    })
  })

  it.each([false, true])('shows a snapshot and its worker each old record once (growing: %s)', async grow => {
    await forSeeds(seed => {
      const world = new SlotWorld(seed, KEYS)
      if (grow) for (let n = 0; n < KEYS; n++) world.swing(n, false)
      const { table } = world.db
      const { arena, slots } = world.keyspace
      const then = [...world.model.keys()].sort()
      const seen: string[] = []
      const visit = (ref: number): void => {
        const kept = { ...world.db.records }
        seen.push(world.keyOf(ref))
        Object.assign(world.db.records, kept)
      }
      table.beginSnapshot({ visit, changing() {}, awaits: () => false })
      const reader = new BucketReader(arena, slots.maps(0), new CollectionCopies(arena, () => true))
      arena.beginReading()
      const copies = new RecordCopies(new ArrayBuffer(COPIES_BYTES))
      const record = new CopiedRecord()
      let cursor = 0
      let n = 0
      let copied = 0
      do {
        if (n === 0 || world.dice.below(300) === 0) {
          copies.used = copies.count = 0
          reader.read(copies)
          for (let at = 0; at < copies.used; copied++) {
            at = record.load(copies, at)
            seen.push(record.bytes.toString('latin1', record.keyAt, record.valueAt))
          }
        }
        cursor = table.visitNext(cursor)
        for (let i = 0; i < 4 && n < KEYS; i++) world.swing(n++, grow)
      } while (cursor !== 0)
      arena.endReading()
      table.endSnapshot()
      expect(seen.sort().join()).toBe(then.join())
      expect(copied).toBeGreaterThan(0)
      world.verify()
    })
  })

  it('has no claims left when their version returns', () => {
    const world = new SlotWorld(1, KEYS)
    const { table } = world.db
    for (let round = 0; round <= 256; round++) {
      let visits = 0
      table.beginSnapshot({ visit: () => visits++, changing() {}, awaits: () => false })
      if (round % 256 === 0) {
        for (let cursor = table.visitNext(0); cursor !== 0;) cursor = table.visitNext(cursor)
        expect(visits).toBe(KEYS)
      }
      table.endSnapshot()
    }
  })

  it('draws a key of a full slot as often as one that is alone', () => {
    const world = new SlotWorld(1, KEYS)
    const { db, dice } = world
    const drawn = Array.from({ length: 30_000 }, () =>
      db.table.sample(dice.below(2 ** 32), dice.below(2 ** 32)),
    )
    const hot = drawn.filter(ref => world.keyOf(ref).startsWith('{hot}'))
    expect(hot.length / drawn.length).toBeCloseTo(2 / 3, 1)
    expect(new Set(drawn).size).toBeGreaterThan(0.9 * KEYS)
  })
})
