// A server's real directory as damage meets it. Its configuration, log and pid file are out of reach.
import {
  closeSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import type { Medium } from '../../support/harms.ts'
import type { SlowDisk } from '../../support/slow-disk.ts'

/** Without its temporary file a save only fails, of which `holdfast status` warns until the next one. */
const spared = /^(redis\.conf|log|pid)$|\btemp-/

export class RealMedium implements Medium {
  private readonly directory: string
  private readonly disk: SlowDisk | undefined

  /** @param disk needed for reads that fail */
  constructor(directory: string, disk?: SlowDisk) {
    this.directory = directory
    this.disk = disk
  }

  sizes(): Map<string, number> {
    const sizes = new Map<string, number>()
    for (const path of readdirSync(this.directory, { recursive: true, encoding: 'utf8' }).sort()) {
      const info = statSync(this.resolve(path), { throwIfNoEntry: false })
      if (info?.isFile() && !spared.test(path)) sizes.set(path, info.size)
    }
    return sizes
  }

  read(path: string, start: number, end: number): Buffer {
    const bytes = Buffer.alloc(end - start)
    const file = openSync(this.resolve(path), 'r')
    const length = readSync(file, bytes, { position: start })
    closeSync(file)
    return bytes.subarray(0, length)
  }

  overwrite(path: string, start: number, bytes: Buffer): void {
    const file = openSync(this.resolve(path), 'r+')
    writeSync(file, bytes, 0, bytes.length, start)
    closeSync(file)
  }

  truncate(path: string, length: number): void {
    truncateSync(this.resolve(path), length)
  }

  put(path: string, content: Buffer): void {
    mkdirSync(dirname(this.resolve(path)), { recursive: true })
    writeFileSync(this.resolve(path), content)
  }

  remove(path: string): void {
    rmSync(this.resolve(path))
  }

  spoil(path: string, start: number, end: number): void {
    this.disk!.spoil(this.resolve(path), start, end)
  }

  private resolve(path: string): string {
    return join(this.directory, path)
  }
}
