/**
 * The main thread's part of a snapshot, for the warm-up. Without it, V8 optimises writes as if there were
 * no snapshots, and discards that code at the first save.
 */
import type { Server } from '../engine/server.ts'
import { COPIED_MAX, RecordCopies } from '../keyspace/snapshot/record-copies.ts'
import type { SnapshotWorker } from '../keyspace/snapshot/snapshot-worker.ts'
import { rdbImage } from '../persistence/open-image.ts'
import { beginSnapshot, walkSlice } from '../persistence/rdb-start.ts'

/** Begins a snapshot whose output is discarded; returns a function that completes it. */
export function warmUpSnapshot(server: Server): () => void {
  const copies = new RecordCopies(new ArrayBuffer(COPIED_MAX))
  const worker: SnapshotWorker = {
    borrows: false,
    found: 0,
    begin() {},
    end() {},
    whole() {},
    lend() {},
    takeBack: () => true,
    copy(db, records) {
      copies.add(db, records)
      copies.used = 0
    },
  }
  const { form } = rdbImage(server, { place: null }, true)(() => {})
  const snapshot = beginSnapshot(server, form, worker)
  return () => walkSlice(server, snapshot, () => true, Number.POSITIVE_INFINITY)
}
