/**
 * Passes a file to a loader while clients get LOADING errors: it is read one piece ahead, and processed for a
 * few milliseconds at a time.
 */
import { Crc64 } from '../../../shared/bytes/crc64.ts'
import type { FileError, OpenFile } from '../../../shared/ports/files.ts'
import { PlainPieces, STEP } from '../../persistence/files/file-pieces.ts'
import type { LoadProgress } from '../../persistence/persistence.ts'
import { perKeyUs } from '../../rdb/key-delay.ts'
import { type Task, waitFor } from '../../scheduler/task.ts'
import type { ReadContext } from './load-context.ts'

/** The longest time that other clients wait for their LOADING error, ms. */
const SLICE_MS = 4
/** Size of the pieces when `key-load-delay` is set, so that the delay is spread evenly. */
const DELAYED_STEP = 1024
/** The longest single pause for a delay, in ms, because the setting may change meanwhile. */
const DELAY_PIECE_MS = 50

/** Processes the bytes of a file. */
export interface FileTaker {
  /** `sum`: the CRC64 of the file up to the end of these bytes, if known. */
  push(bytes: Uint8Array, off: number, len: number, sum?: Crc64): void
  /** Number of keys or commands loaded so far. */
  readonly taken: number
}

interface Feeding {
  /** May delay each piece. */
  readonly beforePiece?: ((bytesAfter: number) => Task) | undefined
  /** The most bytes to pass on. */
  readonly limit?: number
}

export function openToRead({ files }: ReadContext, path: string): Task<OpenFile | FileError> {
  return waitFor(resume => files.open(path, 'read', (error, file) => resume(error ?? file)))
}

/**
 * Passes the file to `taker` in slices, each in a turn, and closes it.
 * @throws FileError, or what `taker` throws
 */
export function* feedFile(
  context: ReadContext,
  file: OpenFile,
  taker: FileTaker,
  progress: LoadProgress,
  { beforePiece, limit = Number.POSITIVE_INFINITY }: Feeding = {},
): Task {
  const { server, turns, threads } = context
  const { size } = file.infoNow()
  const pieces = threads?.readAhead(file, size) ?? new PlainPieces(file, size)
  const sum = new Crc64()
  let left = size
  let owedUs = 0
  let until = turns.nowMs() + SLICE_MS
  try {
    for (let piece = yield* pieces.next(); piece !== null; piece = yield* pieces.next()) {
      const { bytes, sums } = piece
      const length = Math.min(piece.length, limit - (size - left))
      left -= length
      if (beforePiece !== undefined) yield* beforePiece(left)
      for (let from = 0, to = 0; from < length; from = to) {
        const delayed = server.store.number('key-load-delay') !== 0
        to = Math.min(length, from + (delayed ? DELAYED_STEP : STEP))
        const isSummed = sums !== null && (to === piece.length || to % STEP === 0)
        const at = 2 * Math.ceil(to / STEP)
        if (isSummed) sum.set(sums[at - 2]!, sums[at - 1]!)
        turns.begin()
        const { taken } = taker
        taker.push(bytes, from, to - from, isSummed ? sum : undefined)
        progress.loadedBytes += to - from
        if (delayed) owedUs = yield* payDelay(context, taker.taken - taken, owedUs)
        if (turns.nowMs() < until) continue
        yield* waitFor(resume => turns.timers.soon(resume))
        until = turns.nowMs() + SLICE_MS
      }
      if (size - left >= limit) break
    }
  } finally {
    pieces.close()
  }
}

/** Waits for the delay of `keys` keys; returns the remainder that is too short to wait for. */
function* payDelay({ server: { store }, turns }: ReadContext, keys: number, owedUs: number): Task<number> {
  let owed = owedUs + keys * perKeyUs(store.number('key-load-delay'))
  while (owed >= 1000 && store.number('key-load-delay') !== 0) {
    const before = turns.nowMs()
    yield* turns.sleep(Math.min(DELAY_PIECE_MS, owed / 1000))
    owed -= (turns.nowMs() - before) * 1000
  }
  return store.number('key-load-delay') === 0 ? 0 : owed
}
