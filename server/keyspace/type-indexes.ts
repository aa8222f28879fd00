/**
 * What a database derives from the values of certain types: the number of its arrays, and the labels of its
 * time series. This belongs to the database's contents: it is made with the first such value, also during a
 * load, is exchanged by SWAPDB, and dropped by a flush. Until then nothing listens to the database.
 *
 * `KeyChanges` reports the values that leave, and `enterTypeIndexes` those that arrive whole. The commands
 * that create an array or change labels report that themselves.
 */
import { latin1 } from '../../shared/bytes/text.ts'
import { Blocks } from '../values/paged/blocks.ts'
import { kind } from '../values/paged/kinds.ts'
import { field, Head } from '../values/time-series/head.ts'
import { type, typeOf } from '../values/type-numbers.ts'
import { type KeyChanges, listen } from './key-changes.ts'
import type { KeyspaceState } from './keyspace-state.ts'
import { LabelIndex } from './label-index.ts'
import { Records } from './records.ts'

export interface HasTypeIndexes {
  readonly records: Records
  readonly state: KeyspaceState
  changes: KeyChanges | null
  typeIndexes: TypeIndexes | null
}

export class TypeIndexes implements KeyChanges {
  /** The number of keys that hold an array, which decides the version of a snapshot. */
  arrays = 0
  readonly labels: LabelIndex
  private readonly records: Records
  private readonly blocks: Blocks

  constructor({ records, state }: HasTypeIndexes) {
    this.labels = new LabelIndex(state)
    this.records = new Records(records.arena)
    this.blocks = new Blocks(records.arena)
  }

  removing(ref: number): void {
    const { records } = this
    if (records.type(ref) === type.array) this.arrays--
    const labels = labelsOf(records, this.blocks, ref)
    if (labels === null) return
    records.load(ref)
    this.labels.remove(loadedKey(records), labels)
  }

  changing(): void {}
  replacing(): void {}
  settle(): void {}
}

/** Gives a database other indexes, or none, and returns those that it had. */
export function exchangeTypeIndexes(db: HasTypeIndexes, indexes: TypeIndexes | null): TypeIndexes | null {
  const old = db.typeIndexes
  if (old !== null) listen(db, old, false)
  if (indexes !== null) listen(db, indexes, true)
  db.typeIndexes = indexes
  return old
}

/** The loaded record, whose word 0 is `meta`, has entered the database with its value. */
export function enterTypeIndexes(db: HasTypeIndexes, meta: number): void {
  const { records } = db
  if (typeOf(meta) === type.array) countArray(db)
  if (typeOf(meta) !== type.module || !records.isLarge(records.ref)) return
  const labels = labelsOf(records, new Blocks(records.arena), records.ref)
  if (labels !== null) indexLabels(db, loadedKey(records), [], labels)
}

/** The database has got another array. */
export function countArray(db: HasTypeIndexes): void {
  indexesOf(db).arrays++
}

/** A series has got other labels. */
export function indexLabels(
  db: HasTypeIndexes,
  key: string,
  old: readonly string[],
  labels: readonly string[],
): void {
  if (old.length > 0) indexesOf(db).labels.remove(key, old)
  if (labels.length > 0) indexesOf(db).labels.add(key, labels)
}

function indexesOf(db: HasTypeIndexes): TypeIndexes {
  if (db.typeIndexes === null) exchangeTypeIndexes(db, new TypeIndexes(db))
  return db.typeIndexes!
}

/** Null unless the record is a series with labels. */
function labelsOf(records: Records, blocks: Blocks, ref: number): string[] | null {
  if (records.type(ref) !== type.module || !records.isLarge(ref)) return null
  if (blocks.open(records.root(ref)).kind !== kind.timeSeries) return null
  const labels = new Head(blocks).open().texts(field.labels)
  return labels.length > 0 ? labels : null
}

function loadedKey({ bytes, keyAt, keyLength }: Records): string {
  return latin1(bytes, keyAt, keyLength)
}
