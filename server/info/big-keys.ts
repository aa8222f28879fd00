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

export class BigKeysWalk {
  /** In descending order of size. */
  readonly found: BigKey[]
  scanned: number
  done: boolean
  private readonly server: Server
  private readonly count: number
  private db: number
  private cursor: number

  constructor(server: Server, count: number) {
    this.found = []
    this.scanned = 0
    this.done = false
    this.server = server
    this.count = count
    this.db = 0
    this.cursor = 0
  }

  /** One step of SCAN; must not be called while a command changes something. */
  step(): void {
    const { databases } = this.server.keyspace
    const database = databases[this.db]
    if (database === undefined) {
      this.done = true
      return
    }
    if (database.table.count > 0) this.cursor = database.table.scan(this.cursor, ref => this.look(ref))
    if (this.cursor === 0) this.db++
  }

  private look(ref: number): void {
    const { found, count, server } = this
    const { records, values } = server.keyspace
    this.scanned++
    const bytes = records.footprint(ref, values)
    if (found.length === count && bytes <= found.at(-1)!.bytes) return
    records.load(ref)
    const { keyAt, keyLength } = records
    const shown = records.bytes.subarray(keyAt, keyAt + Math.min(keyLength, KEY_SHOWN))
    const entry = {
      db: this.db,
      key: latin1(shown),
      type: typeName(values, server.keyspace.databases[this.db]!),
      bytes,
    }
    const at = found.findIndex(each => each.bytes < bytes)
    found.splice(at < 0 ? found.length : at, 0, entry)
    if (found.length > count) found.length = count
  }
}
