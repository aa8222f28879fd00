/**
 * Where files have the bytes of the log. A file may have a frame (`frame.ts`) for each command, so short
 * frames share an extent, within which each is found by the length of the one before it.
 */
import { assert } from '../../shared/bytes/assert.ts'
import { headBytes, readHead, SUM_BYTES } from './frame.ts'

export interface ReadableFile {
  /** Calls `done` later, in a turn and outside scripts: with null, or with bytes that last for that call. */
  read(start: number, end: number, done: (bytes: Uint8Array | null) => void): void
  isRemoved(): boolean
  close(): void
}

/** A file with bytes of the log. */
export interface LogPart {
  reader(): ReadableFile
}

/** The log from `offset` on is in `[position, end)` of a file, with only the lines of frames in between. */
export interface Extent {
  readonly part: LogPart
  readonly position: number
  end: number
  readonly offset: number
  /** Number of the log's bytes, and of those before the first such line. */
  length: number
  readonly first: number
}

/** Any other annotation ends an extent, so with `aof-timestamp-enabled` each second does. */
const EXTENTS_MAX = 262_144
/** Of an extent with several frames, which is read whole. */
const LENGTH_MAX = 64 * 1024

/** Adds bytes of the log with no line between them. `isFrame`: the line before them has their length. */
export function addRun(
  extents: Extent[],
  part: LogPart,
  position: number,
  offset: number,
  length: number,
  isFrame: boolean,
): void {
  const last = extents.at(-1)
  if (last !== undefined && last.offset + last.length !== offset) extents.length = 0
  else if (
    isFrame &&
    last?.part === part &&
    last.length + length <= LENGTH_MAX &&
    last.end + SUM_BYTES + headBytes(length) === position
  ) {
    last.length += length
    last.end = position + length
    return
  }
  if (extents.push({ part, position, end: position + length, offset, length, first: length }) > EXTENTS_MAX)
    extents.splice(0, EXTENTS_MAX / 2)
}

/** What must be read of an extent for the log between two offsets. */
export function narrowed(extent: Extent, from: number, to: number): Extent {
  if (extent.first < extent.length) return { ...extent }
  const offset = Math.max(from, extent.offset)
  const length = Math.min(to, extent.offset + extent.length) - offset
  const position = extent.position + offset - extent.offset
  return { part: extent.part, position, end: position + length, offset, length, first: length }
}

/** Copies from `file`, which begins with the extent, what belongs into `log`, which begins at `from`. */
export function copyLog(
  { first, length, offset }: Extent,
  file: Uint8Array,
  log: Uint8Array,
  from: number,
): void {
  const end = Math.min(log.length, offset + length - from)
  for (let at = 0, to = offset - from, run = first; to < end;) {
    assert(run > 0, 'the frames of an extent follow each other')
    if (to + run > 0)
      log.set(file.subarray(at - Math.min(0, to), at + Math.min(run, end - to)), Math.max(0, to))
    to += run
    at += run + SUM_BYTES
    run = readHead(file, at)
    at += headBytes(run)
  }
}
