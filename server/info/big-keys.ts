/** The keys that take the most memory, found by a walk over all databases in small steps. */
import { latin1 } from '../../shared/bytes/text.ts'
import type { Server } from '../engine/server.ts'
import { typeName } from '../rdb/types/all.ts'

export interface BigKey {
  db: number
  /** latin1. */
  key: string
  type: string
  bytes: number
}

/** Longer keys are truncated for display. */
const KEY_SHOWN = 256

export class BigKeys {
  /** In descending order of size. */
  readonly found: BigKey[] = []
  scanned = 0
  protected readonly server: Server
  private readonly count: number

  constructor(server: Server, count: number) {
    this.server = server
    this.count = count
  }

  /** Returns the bytes of the record and its value. */
  measure(db: number, ref: number): number {
    const { found, count, server } = this
    const { records, values } = server.keyspace
    this.scanned++
    const bytes = records.footprint(ref, values)
    if (found.length === count && bytes <= found.at(-1)!.bytes) return bytes
    records.load(ref)
    const { keyAt, keyLength } = records
    const shown = records.bytes.subarray(keyAt, keyAt + Math.min(keyLength, KEY_SHOWN))
    const entry = {
      db,
      key: latin1(shown),
      type: typeName(values, server.keyspace.databases[db]!),
      bytes,
    }
    const at = found.findIndex(each => each.bytes < bytes)
    found.splice(at < 0 ? found.length : at, 0, entry)
    if (found.length > count) found.length = count
    return bytes
  }
}

export class BigKeysWalk extends BigKeys {
  done = false
  private db = 0
  private cursor = 0

  /** One step of SCAN; must not be called while a command changes something. */
  step(): void {
    const table = this.server.keyspace.databases[this.db]?.table
    if (table === undefined) {
      this.done = true
      return
    }
    this.cursor = table.count > 0 ? table.scan(this.cursor, ref => this.measure(this.db, ref)) : 0
    if (this.cursor === 0) this.db++
  }
}
