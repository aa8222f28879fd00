/**
 * A pass of compaction: the arena chooses the pages to evacuate, then every key is visited, and whatever it
 * has in those pages moves (docs/memory.md). A pass runs in short steps between commands, and holds only
 * positions meanwhile. What it misses stays valid where it is, for a later pass.
 *
 * To a snapshot, a move is a change like any other: the record's entry is claimed first. Values that a large
 * reply is written from do not move, nor do long strings that a snapshot has yet to write.
 */
import type { Arena } from '../memory/arena.ts'
import { BUCKET_ENTRIES, BUCKET_WORDS, REFS } from '../memory/buckets.ts'
import { type Compactor, Mover } from '../memory/mover.ts'
import { segmentIndex, wordIndex } from '../memory/reference.ts'
import { CLASS_COUNT } from '../memory/size-classes.ts'
import { collectionType } from '../rdb/types/all.ts'
import type { Limits } from '../values/limits.ts'
import { layoutOf, type TypeNumber } from '../values/type-numbers.ts'
import type { Database } from './database.ts'
import type { KeyspaceState } from './keyspace-state.ts'
import { BLOB, EXPIRES, isTimedHash, ownsBlocks, Records } from './records.ts'
import { COPIED_MAX, hasStructure } from './snapshot/record-copies.ts'
import type { Table } from './table/table.ts'

/** What a pass needs of the keyspace; see `keyspace.ts`. */
interface Keyspace {
  readonly arena: Arena
  readonly state: KeyspaceState
  readonly limits: Limits
  readonly databases: readonly Database[]
  readonly isWalked: boolean
  reclaimable(): boolean
  reclaim(): boolean
  isPinned(root: number): boolean
  isReplying(root: number): boolean
}

/** A large value that takes more than one step. */
interface Unfinished {
  readonly root: number
  readonly type: TypeNumber
  readonly steps: Iterator<void>
}

export class Compaction {
  /** Whether a pass is under way, and whether MEMORY PURGE began it. */
  running = false
  purging = false
  /** Bytes of the pages that the last pass could not empty. */
  stuck = 0
  /** The share of the thread's time that the pass is given, in percent; 0 between passes. */
  percent = 0
  readonly mover: Mover
  /** Moves the blocks that belong to no key, like a `Compactor`. Set by the search indexes. */
  others: ((mover: Mover) => Iterator<void>) | null = null
  private readonly keyspace: Keyspace
  /** Has its own views, like the compactors: a snapshot that is told of a move uses others meanwhile. */
  private readonly records: Records
  private readonly compactors: (Compactor | undefined)[] = []
  /** The next size class whose pages are chosen. */
  private sizeClass = 0
  /** The position: a database, the segment of its table that has `hash`, a bucket's word there, an entry. */
  private db = 0
  private hash = 0
  private word = 0
  private entry = 0
  /** That segment and the hash at which it ends; if either changes, records have changed their entries. */
  private segment = 0
  private segmentEnd = 0
  private unfinished: Unfinished | null = null
  private otherSteps: Iterator<void> | null = null
  /** Whether a snapshot knows that the found record changes. */
  private told = false
  private warmed = 0

  constructor(keyspace: Keyspace) {
    this.mover = new Mover(keyspace.arena, () => this.tell())
    this.keyspace = keyspace
    this.records = new Records(keyspace.arena)
  }

  /** Begins a pass; one that is under way ends. */
  begin(purging = false): void {
    this.end()
    this.running = true
    this.purging = purging
    this.sizeClass = 0
    this.db = 0
    this.hash = 0
    this.segment = 0
    this.keyspace.state.defrag.since = this.keyspace.state.now
  }

  /** Ends the pass, complete or not. */
  end(): void {
    if (!this.running) return
    const { arena, state } = this.keyspace
    this.running = false
    this.percent = 0
    this.unfinished = this.otherSteps = null
    this.stuck = arena.evacuating
    arena.endEvacuation()
    state.defrag.ms += Math.max(0, state.now - state.defrag.since)
  }

  /** Works for some tens of microseconds; false when no pass is under way any more. */
  step(): boolean {
    if (!this.running) return false
    const { keyspace, mover } = this
    const { arena, databases, state } = keyspace
    // What was removed may fill the pages too; and a removed consumer still refers to its group.
    if (keyspace.reclaimable()) keyspace.reclaim()
    else if (this.sizeClass < CLASS_COUNT) this.choosePages()
    else if (arena.evacuating === 0) this.end()
    else {
      mover.work = mover.moved = mover.seen = 0
      const db = databases[this.db]
      if (db === undefined) this.visitOthers()
      else this.visitSegment(db)
      db?.table.forget()
      state.defrag.hits += mover.moved
      state.defrag.misses += mover.seen - mover.moved
    }
    return this.running
  }

  /** Chooses the pages of the next size class that has any to spare. */
  private choosePages(): void {
    const { arena } = this.keyspace
    const before = arena.evacuating
    while (this.sizeClass < CLASS_COUNT && arena.evacuating === before) arena.evacuate(this.sizeClass++)
  }

  /** After the last database. No snapshot has these blocks. */
  private visitOthers(): void {
    this.told = true
    this.otherSteps ??= this.others?.(this.mover) ?? null
    if (this.otherSteps?.next().done !== false) this.end()
  }

  private visitSegment(db: Database): void {
    const { table } = db
    table.compact(this.hash)
    const segment = table.segmentOf(this.hash)
    const end = table.segmentEnd(this.hash)
    if (segment !== this.segment || end !== this.segmentEnd) this.word = this.entry = 0
    this.segment = segment
    this.segmentEnd = end
    if (segment !== 0 && !this.visitRecords(db, segment)) return
    this.segment = 0
    this.hash = end
    if (end === 0) this.db++
  }

  /** Visits the records of a segment from the position on; false when the step ends before the segment. */
  private visitRecords(db: Database, segment: number): boolean {
    const { mover } = this
    const words = mover.arena.words[segmentIndex(segment)]!
    const base = wordIndex(segment)
    db.table.foundWords = words
    for (; this.word < db.table.segmentWords; this.word += BUCKET_WORDS) {
      if (mover.tired || !this.visitBucket(db, words, base + this.word)) return false
    }
    return true
  }

  /** The same for the bucket at word `w`, from the position's entry on. */
  private visitBucket(db: Database, words: Int32Array, w: number): boolean {
    const { mover } = this
    const { defrag } = this.keyspace.state
    for (let rest = this.entriesToRead(words, w); rest !== 0; rest &= rest - 1) {
      this.entry = 31 - Math.clz32(rest & -rest)
      db.table.foundBucket = w
      db.table.foundEntry = this.entry
      const { moved } = mover
      if (mover.tired || !this.visit(db, words[w + REFS + this.entry]!)) return false
      if (mover.moved === moved) defrag.keyMisses++
      else defrag.keyHits++
    }
    this.entry = 0
    return true
  }

  /**
   * The entries of a bucket whose records may have something to move, one bit each. Their first words are
   * read here, where the cache misses overlap; the other records are counted without being read.
   */
  private entriesToRead(words: Int32Array, w: number): number {
    const { mover, records } = this
    const { arena } = mover
    let entries = 0
    let others = 0
    for (let entry = this.entry; entry < BUCKET_ENTRIES; entry++) {
      const ref = words[w + REFS + entry]!
      if (ref === 0) continue
      if (arena.mayOwn(ref) || arena.isEvacuated(ref)) {
        entries |= 1 << entry
        this.warmed ^= records.word0(ref)
      } else others++
    }
    mover.seen += others
    this.keyspace.state.defrag.keyMisses += others
    return entries
  }

  /** Moves the found record and what it owns; false when a part is left for the next step. */
  private visit(db: Database, found: number): boolean {
    const { mover, records } = this
    const meta = records.word0(found)
    const hasBlob = (meta & BLOB) !== 0
    if (hasBlob && this.keyspace.isWalked && this.isAwaited(db.table, found)) return true
    this.told = false
    let ref = found
    if (mover.takes(ref)) {
      ref = mover.move(ref, records.size(ref))
      db.table.replaceFound(ref)
      if (ownsBlocks(meta)) mover.arena.markOwner(ref)
      // The copy knows its places in the indexes.
      if ((meta & EXPIRES) !== 0) db.expires.replace(ref, ref)
      if (isTimedHash(meta)) db.timedHashes.replace(ref, ref)
    }
    if (hasBlob) records.moveBlob(ref, mover)
    return !hasStructure({ meta }) || this.visitValue(ref, layoutOf(meta))
  }

  /** Whether a snapshot would write a long value at once, because its small record moves. */
  private isAwaited(table: Table, ref: number): boolean {
    const { records } = this
    records.load(ref)
    return records.keyLength + records.valueLength > COPIED_MAX && table.isUnsaved()
  }

  private visitValue(ref: number, type: TypeNumber): boolean {
    const { keyspace, mover, records, unfinished } = this
    let root = records.root(ref)
    this.unfinished = null
    if (keyspace.isReplying(root)) return true
    let steps = unfinished?.root === root && unfinished.type === type ? unfinished.steps : null
    if (steps === null) {
      const compactor = (this.compactors[type] ??= collectionType(type).compactor(mover, keyspace.limits))
      if (mover.takes(root) && !keyspace.isPinned(root)) {
        root = mover.move(root, compactor.rootBytes)
        records.setRoot(ref, root)
      }
      steps = compactor.compact(root)
    }
    if (steps.next().done === true) return true
    this.unfinished = { root, type, steps }
    return false
  }

  private tell(): void {
    if (this.told) return
    this.told = true
    this.keyspace.databases[this.db]!.table.beforeChange()
  }
}
