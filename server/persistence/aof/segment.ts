/** An incremental file as the writer sees it, and what precedes the log's bytes in it. */

import { crc32 } from '../../../shared/bytes/crc32.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { CommandLog } from '../../log/command-log.ts'
import type { LogPart } from '../../log/extents.ts'
import { sumLine } from '../../log/frame.ts'
import type { RunningSum } from '../files/running-sum.ts'
import type { AppendFile } from './append-disk.ts'
import { historyLine, offsetLine, originLine } from './place-line.ts'

const NOTHING = new Uint8Array(0)

export interface GrowingPart {
  readonly file: AppendFile
  /** Of the bytes that it has. */
  readonly sums: RunningSum
  readonly readable: LogPart
}

/** A file that part of the log is written to. */
export interface Segment extends GrowingPart {
  /** Log offset of its first byte after the header. */
  readonly at: number
  /** Written before the log's bytes: see `headerOf`. */
  readonly header: Uint8Array
  /** Its last bytes, which are not synced yet: a failed sync may lose them. */
  readonly unsynced: Uint8Array
  /**
   * Called if the previous file needs one more sync, to prepare `enter` meanwhile: writes wait for both.
   * The result is called after that sync, and undoes the preparation unless `enter` has used it.
   */
  readonly approach?: () => (() => void) | undefined
  /**
   * Called before the first write to it, when everything earlier is durable; called again until it succeeds.
   */
  readonly enter: (done: (error: string | null) => void) => void
}

/**
 * The header of a segment that begins at the log's end: a SELECT of the stream's database `db`; empty for -1,
 * when the next write will select one. That SELECT is not part of the log, so the offset follows it.
 */
export function headerOf(log: CommandLog, db: number): Uint8Array {
  if (db < 0) return NOTHING
  const select = latin1Bytes(`*2\r\n$6\r\nSELECT\r\n$${String(db).length}\r\n${db}\r\n`)
  return log.replicated ? Buffer.concat([select, offsetLine(log.end)]) : select
}

/**
 * Writes the origin, offset and history of replicated data into a new file at once, since no command may
 * follow. Returns what was written, without its checksum.
 */
export function writeFirstLines(
  { file, sums }: GrowingPart,
  log: CommandLog,
  origin: string | null,
  db: number,
): Uint8Array {
  const lines = origin === null ? [] : [originLine(origin)]
  if (log.replicated)
    lines.push(offsetLine(log.end), historyLine(log.end, log.ancestry.proven(log.end), Math.max(0, db)))
  const bytes = Buffer.concat(lines)
  const summed = Buffer.concat([bytes, sumLine(crc32(bytes, sums.sum))])
  if (bytes.length === 0 || !file.writeWholeNow(summed)) return NOTHING
  sums.add(summed)
  return bytes
}

/** The segment that continues a file that is synced, and which the manifest names already. */
export function continuing(part: GrowingPart, log: CommandLog, db: number): Segment {
  part.sums.durable = { size: part.sums.size, sum: part.sums.sum }
  return { ...part, at: log.end, header: headerOf(log, db), unsynced: NOTHING, enter: done => done(null) }
}
