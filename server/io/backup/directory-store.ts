/**
 * Backups in a directory. Its calls block: a network file system that hangs must not take up the system's
 * pool of threads, which syncs the append only file.
 */
import { randomUUID } from 'node:crypto'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  statfsSync,
  statSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { replaceFile } from '../../../shared/disk/atomic-file.ts'
import { systemReason } from '../../../shared/io/disk/config-files.ts'
import { SystemFiles } from '../../../shared/io/disk/files.ts'
import { type Listed, StoreError } from '../../backup/store.ts'
import type { ObjectStore } from './object-store.ts'

/** The disk may be that of the data, so the lesser of these stays free. */
const RESERVE = { share: 0.05, bytes: 2 ** 30 }
/** All stand in the root, where one listing finds those of writers that were killed. */
const TEMPORARY = /^\.upload-[\da-f-]{36}\.tmp$/
const ABANDONED_MS = 300_000
const SWEEP_MS = 60_000

function isMissing(error: unknown): boolean {
  return ['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')
}

function ifPossible<T>(call: () => T): T | null {
  try {
    return call()
  } catch {
    return null
  }
}

export class DirectoryStore implements ObjectStore {
  private readonly root: string
  private readonly files = new SystemFiles()
  private sweepAt = 0

  constructor(root: string) {
    this.root = root
  }

  async put(name: string, bytes: Uint8Array): Promise<void> {
    let failure: string | null
    try {
      this.makeDirectory(this.root)
      this.sweep()
      // Retention records a fact before it can make room.
      const lack = name.includes('/facts/') ? null : this.lackOfRoom(bytes.length)
      failure = lack ?? this.write(join(this.root, name), bytes)
    } catch (error) {
      failure = systemReason(error)
    }
    if (failure !== null) throw new StoreError(`Cannot write to ${this.root}: ${failure}`)
  }

  private write(path: string, bytes: Uint8Array): string | null {
    this.makeDirectory(dirname(path))
    return replaceFile(this.files, join(this.root, `.upload-${randomUUID()}.tmp`), path, bytes, {
      bits: 0o640,
    })
  }

  private lackOfRoom(bytes: number): string | null {
    const disk = ifPossible(() => statfsSync(this.root))
    // Not every file system tells its size.
    if (!disk?.blocks) return null
    const reserve = Math.min(RESERVE.share * disk.blocks * disk.frsize, RESERVE.bytes)
    if (disk.bavail * disk.frsize - bytes >= reserve) return null
    return `the disk is nearly full, and backups leave its last ${Math.ceil(reserve / 2 ** 20)} MiB free`
  }

  /** A writer that was only stopped fails at its rename, and tries again. */
  private sweep(): void {
    if (performance.now() < this.sweepAt) return
    this.sweepAt = performance.now() + SWEEP_MS
    for (const name of readdirSync(this.root).filter(name => TEMPORARY.test(name))) {
      const path = join(this.root, name)
      ifPossible(() => Date.now() - statSync(path).mtimeMs > ABANDONED_MS && rmSync(path))
    }
  }

  /**
   * With its parents, and durably. Node's `recursive` never returns where a file system answers ENOENT
   * although the parent exists, as /proc does.
   */
  private makeDirectory(path: string): void {
    const parent = dirname(path)
    if (parent === path || existsSync(path)) return
    this.makeDirectory(parent)
    try {
      mkdirSync(path, 0o750)
    } catch (error) {
      // Another archiver may have been faster.
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    }
    this.files.syncDirectoryNow(parent)
  }

  async get(name: string): Promise<Uint8Array> {
    const path = join(this.root, name)
    try {
      return readFileSync(path)
    } catch (error) {
      if (isMissing(error)) throw new StoreError(`${path} is missing`, true)
      throw new StoreError(`Cannot read ${path}: ${systemReason(error)}`)
    }
  }

  async list(folder: string): Promise<Listed[]> {
    const path = join(this.root, folder)
    const sizeOf = (name: string): number => statSync(join(path, name), { throwIfNoEntry: false })?.size ?? 0
    try {
      return readdirSync(path)
        .filter(name => !TEMPORARY.test(name))
        .map(name => ({ name, bytes: sizeOf(name) }))
    } catch (error) {
      if (isMissing(error)) return []
      throw new StoreError(`Cannot read ${path}: ${systemReason(error)}`)
    }
  }

  async remove(name: string): Promise<void> {
    try {
      rmSync(join(this.root, name), { force: true })
      for (let folder = dirname(name); folder !== '.'; folder = dirname(folder))
        rmdirSync(join(this.root, folder))
    } catch (error) {
      // As in a bucket, a folder goes with its last object.
      if ((error as NodeJS.ErrnoException).syscall === 'rmdir') return
      throw new StoreError(`Cannot delete from ${this.root}: ${systemReason(error)}`)
    }
  }
}
