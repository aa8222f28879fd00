/**
 * Which keys have changed since the last forced promotion of a site, so that a replay of the lost writes can
 * spare them (docs/internals/sites.md). Each server works this out as it runs the log, and snapshots carry
 * it. A server whose data comes from a snapshot without it does not know, and says so.
 */
import { readSiteRecord, type SiteRecord } from '../../shared/replication/sites.ts'
import { type KeyChanges, listen } from '../keyspace/key-changes.ts'
import type { Keyspace } from '../keyspace/keyspace.ts'
import { NameFilter } from '../keyspace/name-filter.ts'
import { Records } from '../keyspace/records.ts'
import { parseBranches } from '../log/ancestry.ts'
import type { Metadata } from './metadata/metadata.ts'

/** The auxiliary field of an RDB file. */
export const CHANGED_FIELD = 'holdfast-changed'
/** It costs each write two hashes, so it ends with the first snapshot after this time. */
const KEPT_MS = 30 * 24 * 3_600_000
const HEAD = /^(\d+) (\d+) (\d+) ([\d,]*) /

interface Changes {
  /** The site epoch that the promotion began. */
  readonly epoch: number
  /** The offset of the forced promotion before it, or 0. */
  readonly previous: number
  readonly sinceMs: number
  /** The databases that were flushed or swapped. */
  readonly replaced: Set<number>
  readonly names: NameFilter
}

export class SincePromotion {
  private readonly keyspace: Keyspace
  private record: SiteRecord | null = null
  private changes: Changes | null = null
  private listeners: Listener[] = []

  constructor(keyspace: Keyspace, metadata: Metadata) {
    this.keyspace = keyspace
    metadata.listen('site', (names, isWhole) => {
      if (names.has('record')) this.hear(readSiteRecord(metadata.get('site', 'record')), isWhole)
    })
  }

  /**
   * Whether the changes are known since a log parted from ours at the offset `fork`. A server that has missed
   * several promotions names the last, although an earlier one has lost its writes.
   */
  knows(epoch: number, fork: number): boolean {
    return epoch === this.changes?.epoch && fork > this.changes.previous
  }

  mayHaveChanged(db: number, bytes: Uint8Array, off: number, len: number): boolean {
    const { changes } = this
    return changes === null || changes.replaced.has(db) || changes.names.mayHave(db, bytes, off, len)
  }

  snapshot(): string | null {
    if (this.changes !== null && this.keyspace.state.now - this.changes.sinceMs > KEPT_MS) this.keep(null)
    if (this.changes === null) return null
    const { epoch, names, previous, replaced, sinceMs } = this.changes
    return `${epoch} ${previous} ${sinceMs} ${[...replaced].join()} ${names.text()}`
  }

  /** After the keys and the metadata of a snapshot, with its field. */
  replace(field = ''): void {
    const [head, epoch, previous, since, dbs] = HEAD.exec(field) ?? []
    const names = head === undefined ? null : NameFilter.parse(field.slice(head.length))
    const replaced = new Set(dbs?.match(/\d+/g)?.map(Number))
    this.keep(
      names && { epoch: Number(epoch), previous: Number(previous), sinceMs: Number(since), replaced, names },
    )
  }

  private hear(record: SiteRecord | null, isWhole: boolean): void {
    const [before, forced] = [this.record, record?.forced]
    this.record = record
    if (forced?.epoch === before?.forced?.epoch) return
    if (forced === undefined || before === null || isWhole) return this.keep(null)
    // A deposed site that is promoted again has taken writes since the logs parted.
    if (before.active.id === forced.site && before.seal === undefined) return this.keep(null)
    const sinceMs = Math.floor(this.keyspace.state.now)
    const previous = parseBranches(before.forced?.branches ?? '')[0]?.end ?? 0
    this.keep({ epoch: forced.epoch, previous, sinceMs, replaced: new Set(), names: new NameFilter() })
  }

  private keep(changes: Changes | null): void {
    const { arena, databases } = this.keyspace
    for (const listener of this.listeners.splice(0)) listen(databases[listener.db]!, listener, false)
    this.changes = changes
    if (changes === null) return
    const records = new Records(arena)
    this.listeners = databases.map(({ index }) => new Listener(index, records, changes))
    for (const listener of this.listeners) listen(databases[listener.db]!, listener, true)
  }
}

class Listener implements KeyChanges {
  readonly db: number
  private readonly records: Records
  private readonly changes: Changes

  constructor(db: number, records: Records, changes: Changes) {
    this.db = db
    this.records = records
    this.changes = changes
  }

  changing(ref: number): void {
    const { records } = this
    records.load(ref)
    this.changes.names.add(this.db, records.bytes, records.keyAt, records.keyLength)
  }

  removing(ref: number): void {
    this.changing(ref)
  }

  replacing(): void {
    this.changes.replaced.add(this.db)
  }

  settle(): void {}
}
