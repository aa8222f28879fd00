/** Reads a file from the disk, and compares it with the size and checksum that it should have. */

import { crc32 } from '../../../shared/bytes/crc32.ts'
import { faultOfRead } from '../../../shared/disk/checked-text.ts'
import { FileError, type Files, type OpenFile } from '../../../shared/ports/files.ts'
import type { Summed } from '../../engine/damage.ts'
import { type Task, waitFor } from '../../scheduler/task.ts'

export const COMPARED_PIECE: number = 256 * 1024
export const WRONG_SUM = 'its bytes do not match their checksum'

export function wrongBytes(from: number, to: number): string {
  return `the bytes ${from} to ${to} do not match their checksum`
}

export function endsEarly(size: number, expected: number): string {
  return `it ends at byte ${size}, but had ${expected} bytes`
}

/** Returns what is wrong, or null. `pause` runs between two pieces, and gives up by returning false. */
export function* compareFile(
  files: Files,
  path: string,
  expected: Summed,
  pause?: () => Task<boolean>,
): Task<string | null> {
  const file = yield* waitFor<OpenFile | FileError>(resume =>
    files.open(path, 'read', (error, file) => resume(error ?? file)),
  )
  if (file instanceof FileError) return faultOfRead(file)
  const buffer = Buffer.allocUnsafeSlow(Math.min(COMPARED_PIECE, expected.size))
  let sum = 0
  let cachedFrom = 0
  // So the next pass reads the disk, and the file does not count as a container's memory.
  const uncache = (to: number): void => {
    if (files.isSyncing()) return
    file.dropCache(cachedFrom, to - cachedFrom)
    cachedFrom = to
  }
  try {
    for (let at = 0; at < expected.size;) {
      if (at > 0 && pause !== undefined && !(yield* pause())) return null
      const piece = buffer.subarray(0, expected.size - at)
      const n = yield* waitFor<number | FileError>(resume =>
        file.read(piece, at, (error, n) => resume(error ?? n)),
      )
      if (n instanceof FileError) return faultOfRead(n)
      if (n === 0) return endsEarly(at, expected.size)
      sum = crc32(piece.subarray(0, n), sum)
      at += n
      if (at % UNCACHED === 0 || at === expected.size) uncache(at)
    }
    return sum === expected.sum ? null : WRONG_SUM
  } finally {
    file.close()
  }
}

/** The system drops only whole folios from its cache, which have up to this size. */
const UNCACHED = 2 * 1024 * 1024
