/**
 * Lets another thread of the process find the arena's segments: the chunks that contain them, and where
 * each segment begins there. Slabs are left out, because the other thread reads small blocks only.
 */
import { PAGE_BYTES, SEGMENT_BYTES } from './size-classes.ts'

export interface ArenaMap {
  /** They keep their addresses while the other thread reads them. */
  readonly chunks: readonly ArrayBuffer[]
  /** The byte at which the first page of each chunk begins. */
  readonly starts: readonly number[]
  /** For each page of each chunk, the number of the segment that begins there; 0 for none. */
  readonly pages: Int32Array
}

/** Calls `show` with each segment of the map. */
export function eachSegment(
  { chunks, starts, pages }: ArenaMap,
  show: (segment: number, bytes: Buffer) => void,
): void {
  let next = 0
  for (const [at, chunk] of chunks.entries()) {
    for (let page = 0; (page + 1) * PAGE_BYTES <= chunk.byteLength; page++) {
      const segment = pages[next++]!
      if (segment !== 0) show(segment, Buffer.from(chunk, starts[at]! + page * PAGE_BYTES, SEGMENT_BYTES))
    }
  }
}
