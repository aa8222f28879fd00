/** Gives snapshots and the reading of large files to the threads of this process. */
import type { Connection } from '../../../shared/io/net/connection.ts'
import type { Threads } from '../../node/ports.ts'
import { mappableBytes } from '../process/mapping-limit.ts'
import { SnapshotFile } from './snapshot-file.ts'
import { SnapshotStream } from './snapshot-stream.ts'
import { SummedPieces } from './summed-pieces.ts'
import { workers } from './workers.ts'

/** Files of at least this many bytes are read by a thread of their own. */
const LARGE = 32 * 1024 * 1024

export const systemThreads: Threads = {
  get copiedBytes() {
    return workers.copiedBytes
  },
  imageFile: (turns, order, place, events) => ifUseful(() => new SnapshotFile(turns, order, place, events)),
  imageStream: (turns, order, to, events) =>
    ifUseful(() => new SnapshotStream(turns, order, to as readonly Connection[], events)),
  // Under a limit, the thread could take the memory that the data had before the restart.
  readAhead: (file, size) =>
    size < LARGE || Number.isFinite(mappableBytes()) ? null : ifUseful(() => new SummedPieces(file, size)),
}

function ifUseful<T>(start: () => T): T | null {
  try {
    return workers.areUseful ? start() : null
  } catch {
    // The system has no thread to spare at the moment.
    return null
  }
}
