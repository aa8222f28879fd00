/**
 * Backups in a directory. Its calls block: a network file system that hangs must not take up the system's
 * pool of threads, which syncs the append only file.
 */
import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, rmSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { replaceFile } from '../../../shared/disk/atomic-file.ts'
import { systemReason } from '../../../shared/io/disk/config-files.ts'
import { SystemFiles } from '../../../shared/io/disk/files.ts'
import { type Listed, StoreError } from '../../backup/store.ts'
import type { ObjectStore } from './object-store.ts'

function isMissing(error: unknown): boolean {
  return ['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')
}

export class DirectoryStore implements ObjectStore {
  private readonly root: string
  private readonly files = new SystemFiles()

  constructor(root: string) {
    this.root = root
  }

  async put(name: string, bytes: Uint8Array): Promise<void> {
    const path = join(this.root, name)
    let failure: string | null
    try {
      this.makeDirectory(dirname(path))
      failure = replaceFile(this.files, `${path}.${randomUUID()}.tmp`, path, bytes, { bits: 0o640 })
    } catch (error) {
      failure = systemReason(error)
    }
    if (failure !== null) throw new StoreError(`Cannot write to ${this.root}: ${failure}`)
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
      return readdirSync(path).map(name => ({ name, bytes: sizeOf(name) }))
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
