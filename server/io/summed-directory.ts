/** The checksum file of an append only file, and the checksums within it, for tools. */
import { closeSync, fsyncSync, openSync, readSync, rmSync, writeFileSync, writeSync } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'
import { crc32 } from '../../shared/bytes/crc32.ts'
import { SystemFiles } from '../../shared/io/disk/files.ts'
import { sumLine } from '../log/frame.ts'
import {
  type Checksums,
  checksumsPath,
  checksumsPrinter,
  type ExpectedSum,
  expectedOf,
  omissionIn,
  readChecksums,
} from '../persistence/aof/checksums.ts'
import type { Manifest } from '../persistence/aof/manifest.ts'
import { bootId } from './process/system-process.ts'

export class SummedDirectory {
  private readonly path: string
  private readonly sumFile: Checksums | null

  /**
   * @param file a manifest or a part
   * @throws FileError
   */
  constructor(file: string) {
    const stem = basename(file).replace(/\.(manifest|\d+\.(base|incr)\.(rdb|aof))$/, '')
    this.path = checksumsPath(dirname(resolve(file)), stem)
    const sumFile = readChecksums(new SystemFiles(), this.path)
    this.sumFile = typeof sumFile === 'string' ? null : sumFile
  }

  of(path: string): ExpectedSum[] {
    return expectedOf(this.sumFile, basename(path), bootId())
  }

  omissionIn(manifest: Manifest): string | null {
    return this.sumFile && omissionIn(manifest, this.sumFile)
  }

  /**
   * Takes a part out of the checksum file, or all parts for a manifest. A `torn` end was never confirmed, so
   * cutting it changes nothing. Returns what the operator must know.
   */
  noteChange(path: string, change: 'torn' | 'cut' | 'edited'): string | null {
    if (this.sumFile === null) {
      // It may be damaged.
      if (change === 'edited') rmSync(this.path, { force: true })
      return null
    }
    const { durable, written, ...text } = this.sumFile
    const changed = change === 'torn' ? text.changed : change
    const stays = (name: string | null): boolean => name !== basename(path) && !path.endsWith('.manifest')
    const whole = text.whole.filter(([name]) => stays(name))
    const print = checksumsPrinter({ ...text, changed, whole, last: stays(text.last) ? text.last : null })
    // In place, so that it keeps its owner.
    writeFileSync(this.path, print(written, durable), { flag: 'r+', flush: true })
    if (!text.replicated || change === 'torn') return null
    return changed === 'cut'
      ? 'This server had other copies, so at its start it takes their data instead of this file.'
      : 'The change is accepted. A replica or a member of a sync set still takes the data of the others.'
  }
}

/** Writes the lines with checksums that begin at these positions; the last may be the end of the file. */
export function sumAnew(path: string, lines: readonly number[]): void {
  const bytes = Buffer.allocUnsafeSlow(256 * 1024)
  const fd = openSync(path, 'r+')
  try {
    let [at, sum] = [0, 0]
    for (const position of lines) {
      for (let n = 1; at < position && n > 0; at += n) {
        n = readSync(fd, bytes, 0, Math.min(bytes.length, position - at), at)
        sum = crc32(bytes.subarray(0, n), sum)
      }
      writeSync(fd, sumLine(sum), 0, null, position)
    }
    fsyncSync(fd)
  } finally {
    closeSync(fd)
  }
}
