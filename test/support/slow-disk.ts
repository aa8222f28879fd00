// A disk that slows down, hangs or fails reads for the processes that have its environment (slow-disk.c).
import { execFileSync } from 'node:child_process'
import { closeSync, fstatSync, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'

const [WORKS, HANGS_AT_NEXT_SYNC, HUNG] = [0, 1, 2]

/** Compiles the library into a directory, with `cc`, and returns its path. */
export function buildSlowDisk(directory: string): string {
  const library = join(directory, 'slow-disk.so')
  const source = join(import.meta.dirname, 'slow-disk.c')
  execFileSync('cc', ['-shared', '-fPIC', '-O1', '-o', library, source, '-ldl'])
  return library
}

export class SlowDisk {
  readonly env: Record<string, string>
  private readonly control: string
  /** Held open, so that no other file gets its inode. */
  private spoiled: number | undefined

  /** @param control the path of a new file, which the processes map into their memory */
  constructor(library: string, control: string) {
    this.env = { LD_PRELOAD: library, SLOW_DISK: control }
    this.control = control
    writeFileSync(control, new Int32Array(8))
  }

  get isHung(): boolean {
    return new Int32Array(Uint8Array.from(readFileSync(this.control)).buffer)[0] === HUNG
  }

  /** Each fsync and fdatasync takes this much longer. */
  slowDown(syncMs: number): void {
    this.set(WORKS, syncMs)
  }

  /** The next sync does not return, and from then on nothing does that changes a file or a directory. */
  hang(): void {
    this.set(HANGS_AT_NEXT_SYNC, 0)
  }

  /** Calls that hang go on. */
  repair(): void {
    this.set(WORKS, 0)
  }

  /** Reads of these bytes fail with EIO, in place of those that did before. */
  spoil(path: string, start: number, end: number): void {
    const file = openSync(path, 'r')
    this.write(BigInt64Array.of(fstatSync(file, { bigint: true }).ino, BigInt(start), BigInt(end)), 8)
    if (this.spoiled !== undefined) closeSync(this.spoiled)
    this.spoiled = file
  }

  private set(state: number, syncMs: number): void {
    this.write(Int32Array.of(state, syncMs), 0)
  }

  private write(fields: Int32Array | BigInt64Array, position: number): void {
    const file = openSync(this.control, 'r+')
    writeSync(file, fields, 0, fields.byteLength, position)
    closeSync(file)
  }
}
