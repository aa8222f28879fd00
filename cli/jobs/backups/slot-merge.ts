/**
 * Puts the shards of a cluster together. Their points are never quite the same moment. So a key that was
 * moving may be at both ends, or at neither: the source has deleted it, and the target has not got it yet.
 *
 * A slot that some shard owns, and is not giving away, comes from that shard alone. For any other slot, each
 * key comes from the first of: the source; the target; what a shard has deleted or left since the *horizon*,
 * which lies before all points; what reaches the target just after its point (`arrivals.ts`).
 */
import { readClaim, type SlotState } from '../../../server/backup/slot-claim.ts'
import { listMarkers } from '../../../server/cluster/migration/marker.ts'
import type { Server } from '../../../server/engine/server.ts'
import type { Database } from '../../../server/keyspace/database.ts'
import type { Image } from '../../../server/rdb/write/image.ts'
import { rdbForm } from '../../../server/rdb/write/rdb-image.ts'
import { RdbWriter } from '../../../server/rdb/write/rdb-writer.ts'
import { SLOT_COUNT, slotOfKey } from '../../../shared/bytes/key-slot.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Witness } from './replay.ts'
import { ANY_FEATURES, writeKey, writeKeys } from './scratch-server.ts'

/** Any other copy has the time at which its shard last had the slot as its rank. */
const AT_SOURCE = Number.POSITIVE_INFINITY
const AT_TARGET = Number.MAX_SAFE_INTEGER

interface Copy {
  readonly slot: number
  readonly db: number
  readonly key: string
  readonly rank: number
  /** In RDB, as Latin-1. */
  readonly entry: string
}

/** What has reached a shard of one slot after its point. */
export interface Arrival {
  /** When it had all keys; infinite if it has not. */
  completeMs: number
  readonly copies: Copy[]
}

/** What the shards so far have of a slot. */
class Slot {
  /** Its states at their points. */
  readonly states = new Set<SlotState>()
  /** The last times since the horizon at which one had all its keys, and was giving them away; or 0. */
  wholeMs = 0
  migratingMs = 0
  /** A snapshot has the claim of an earlier mark, so keys may have left before it. Only a mark is proof. */
  wasMarkedWhole = false
  isWritten = false
  copies: Map<string, Copy> | null = null
  readonly arrivals: Arrival[] = []

  get hasArrived(): boolean {
    return this.arrivals.some(({ completeMs }) => Number.isFinite(completeMs))
  }

  get isHeld(): boolean {
    return this.wholeMs + this.migratingMs > 0 || this.hasArrived
  }

  get isCovered(): boolean {
    return this.isHeld || this.states.has('unassigned')
  }

  /** A slot may move on, so only the first shard that got all of it counts. */
  keepArrivals(): void {
    const firstMs = Math.min(...this.arrivals.map(({ completeMs }) => completeMs))
    for (const { completeMs, copies } of this.arrivals)
      if (completeMs === firstMs) for (const copy of copies) this.keep(copy)
  }

  keep(copy: Copy): void {
    if (this.states.has('owned')) return
    this.copies ??= new Map()
    const name = `${copy.db} ${copy.key}`
    if (copy.rank >= (this.copies.get(name)?.rank ?? 0)) this.copies.set(name, copy)
  }
}

type Filter = (db: Database) => boolean

export class SlotMerge {
  readonly slots: readonly Slot[] = Array.from({ length: SLOT_COUNT }, () => new Slot())
  readonly horizonMs: number
  readonly matches: Filter

  constructor(horizonMs: number, matches: Filter) {
    this.horizonMs = horizonMs
    this.matches = matches
  }

  /** No shard so far has said anything of them. */
  get missing(): number[] {
    return this.where(slot => !slot.isCovered)
  }

  /** No shard has surely had all their keys between the horizon and its point. */
  get unseen(): number[] {
    return this.where(slot => !slot.wasMarkedWhole && !slot.states.has('unassigned'))
  }

  /** Their keys may be as old as the horizon. */
  get moving(): number[] {
    return this.where(slot => slot.isHeld && !slot.states.has('owned'))
  }

  /** Keys may have left before their source's log begins, and the shard that got them is not known. */
  get torn(): number[] {
    return this.where(
      slot => slot.isHeld && !slot.wasMarkedWhole && !slot.states.has('importing') && !slot.hasArrived,
    )
  }

  /** After the last shard: writes the keys of the slots without an owner, and returns their number. */
  finish(writer: RdbWriter): number {
    for (const slot of this.slots) if (slot.isHeld) slot.keepArrivals()
    const copies = this.slots.flatMap(slot =>
      slot.states.has('owned') ? [] : [...(slot.copies?.values() ?? [])],
    )
    for (const [db, some] of Map.groupBy(copies, ({ db }) => db)) {
      writer.selectDb(db)
      for (const { entry } of some) writer.raw(Buffer.from(entry, 'latin1'), 0, entry.length)
    }
    return copies.length
  }

  private where(holds: (slot: Slot) => boolean): number[] {
    return [...this.slots.keys()].filter(index => holds(this.slots[index]!))
  }
}

/** Watches the log of one shard run, and then adds its keys. */
export class ShardPart implements Witness {
  private readonly merge: SlotMerge
  private readonly server: Server
  /** Null for all. A shard whose history had ended counts only for slots that no other has. */
  private readonly only: ReadonlySet<number> | null
  private readonly copier: Copier
  private claim: readonly SlotState[] = []
  /** The slots whose atomic import is not complete. */
  private incomplete = new Set<number>()
  private readonly heldMs = new Float64Array(SLOT_COUNT)
  /** Since the last mark; null before the horizon. */
  private deleted: Copy[] | null = null
  private isAtSnapshot = true

  constructor(merge: SlotMerge, server: Server, isCurrent: boolean) {
    const { metadata } = server
    this.merge = merge
    this.server = server
    this.only = isCurrent ? null : new Set(merge.missing)
    this.copier = new Copier(server)
    metadata.listen('backup-slots', () => (this.claim = readClaim(metadata)))
    metadata.listen('migration', () => {
      this.incomplete = new Set(listMarkers(metadata).flatMap(({ commit, slots }) => (commit ? [] : slots)))
    })
  }

  interval(fromMs: number, untilMs: number): void {
    if (untilMs >= this.merge.horizonMs) this.atMark(fromMs, this.isAtSnapshot)
    this.isAtSnapshot = false
  }

  deletion(db: Database, args: Args): void {
    for (let i = 1; this.deleted !== null && i < args.argc; i++) {
      if (db.peek(args, i) === 0 || !this.merge.matches(db)) continue
      const slot = slotOf(db)
      if (this.counts(slot) && !this.incomplete.has(slot))
        this.deleted.push(this.copier.copy(db, slot, this.heldMs[slot]!))
    }
  }

  /** At its point: writes the keys of the slots that it owns, and returns their number. */
  write(writer: RdbWriter, timeMs: number): number {
    const { claim, merge } = this
    this.atMark(timeMs)
    const wasWritten = merge.slots.map(({ isWritten }) => isWritten)
    for (const [slot, state] of claim.entries()) if (this.counts(slot)) merge.slots[slot]!.states.add(state)
    return writeKeys(this.server, writer, db => {
      const slot = slotOf(db)
      const state = claim[slot]
      if (wasWritten[slot] || !this.counts(slot)) return false
      if (state === 'owned') merge.slots[slot]!.isWritten = true
      else if (merge.matches(db) && (state !== 'foreign' || !this.incomplete.has(slot))) {
        const rank =
          state === 'migrating' ? AT_SOURCE : state === 'importing' ? AT_TARGET : this.heldMs[slot]!
        merge.slots[slot]!.keep(this.copier.copy(db, slot, rank))
      }
      return state === 'owned' && merge.matches(db)
    })
  }

  private counts(slot: number): boolean {
    return this.only?.has(slot) ?? true
  }

  /** In a slot that is still the shard's own, a deletion was meant. */
  private atMark(timeMs: number, isAtSnapshot = false): void {
    const { claim, merge } = this
    for (const copy of this.deleted ?? [])
      if (claim[copy.slot] !== 'owned') merge.slots[copy.slot]!.keep(copy)
    this.deleted = []
    for (let index = 0; index < claim.length; index++) {
      const state = claim[index]
      if (state === 'foreign' || state === 'unassigned' || !this.counts(index)) continue
      const slot = merge.slots[index]!
      this.heldMs[index] = timeMs
      if (state === 'owned') slot.wholeMs = Math.max(slot.wholeMs, timeMs)
      slot.wasMarkedWhole ||= state === 'owned' && !isAtSnapshot
      if (state === 'migrating') slot.migratingMs = Math.max(slot.migratingMs, timeMs)
    }
  }
}

/** Copies the key whose record is loaded. */
export class Copier {
  private readonly image: Image
  private encoded = ''

  constructor({ keyspace }: Server) {
    const sink = (chunk: Uint8Array, length: number): void => void (this.encoded += latin1(chunk, 0, length))
    this.image = rdbForm(new RdbWriter(sink, { dialect: ANY_FEATURES, checksum: false }))(keyspace.values)
  }

  copy(db: Database, slot: number, rank: number): Copy {
    const key = latin1(db.records.bytes, db.records.keyAt, db.records.keyLength)
    this.encoded = ''
    writeKey(this.image, db)
    this.image.flush()
    return { slot, db: db.index, key, rank, entry: this.encoded }
  }
}

export function slotOf({ index, records }: Database): number {
  return slotOfKey(index, records.bytes, records.keyAt, records.keyLength)
}
