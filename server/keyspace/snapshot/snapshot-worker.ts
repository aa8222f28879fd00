/**
 * The worker thread, as a snapshot sees it: it visits the buckets that it can (`BucketReader`) and writes the
 * whole file. What the main thread writes into its own image goes into the same stream, between entries.
 */
import type { ArenaMap } from '../../memory/arena-map.ts'
import type { PartWriter } from '../../rdb/write/walk-tools.ts'
import type { Records } from '../records.ts'
import type { TableMap } from './bucket-reader.ts'

export interface SnapshotWorker extends PartWriter {
  /** Whether entries of large collections may be lent to it while it may read the arena. */
  readonly borrows: boolean
  /** Number of keys that it has found and written itself; may lag behind. */
  readonly found: number
  /** Lets the worker visit these buckets; it may read the arena until `end`. */
  begin(tables: readonly TableMap[], arena: ArenaMap): void
  /** Stops the worker from reading the arena; when this returns, it no longer does. */
  end(): void
  /** Writes the loaded record, which may change or be freed after this call. */
  copy(db: number, records: Records): void
  /**
   * The image's bytes up to `position` are complete entries, with database `db` selected at their end. The
   * worker is informed with the next bytes or, `atOnce`, immediately, because it may be waiting for that.
   */
  whole(position: number, db: number, atOnce: boolean): void
}
