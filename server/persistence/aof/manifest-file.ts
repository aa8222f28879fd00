/** The location of an append only file's parts, and how its manifest is replaced completely and durably. */
import type { ConfigStore } from '../../../shared/config/store.ts'
import type { Disk, NewFile } from '../disk.ts'
import { type Manifest, printManifest } from './manifest.ts'

/** File names below the working directory, or below the previous one if that has changed since. */
export class AofDirectory {
  /** The previous directory, or null. */
  left: string | null
  private readonly store: ConfigStore

  constructor(store: ConfigStore) {
    this.left = null
    this.store = store
  }

  /** The beginning of the names of all parts. */
  get stem(): string {
    return this.store.path('appendfilename')
  }

  get path(): string {
    const name = this.store.path('appenddirname')
    return this.left === null ? name : `${this.left}/${name}`
  }

  get manifestName(): string {
    return `${this.stem}.manifest`
  }

  /**
   * The file that lists what the first manifest will contain, before those files exist. So if the process
   * ends before the manifest is in place, it leaves nothing that looks like an append only file without a
   * manifest.
   */
  get planName(): string {
    return `temp-${this.stem}.plan`
  }

  /** The temporary name of a base that this server makes, of one that it receives, or of a manifest. */
  temporaryName(of: 'base' | 'sync' | 'manifest'): string {
    return `temp-${this.stem}.${of}`
  }

  /**
   * An empty file that exists while a rewrite makes the parts with these numbers. It tells the next start
   * that they are leftovers if the manifest lacks them, and not files that an operator has put there.
   */
  noticeName(base: number, incr: number): string {
    return `temp-${this.stem}.${base}-${incr}.new`
  }

  /** The numbers in a `noticeName`; null for any other name. */
  announcedBy(name: string): { base: number; incr: number } | null {
    const [, base = 0, incr = 0] = /\.(\d+)-(\d+)\.new$/.exec(name)?.map(Number) ?? []
    return name === this.noticeName(base, incr) ? { base, incr } : null
  }

  /** A copy of the manifest, while the data in `dbfilename` is newer than the files it lists. */
  get outdatedName(): string {
    return `${this.stem}.outdated`
  }

  file(name: string): string {
    return `${this.path}/${name}`
  }
}

/** A file that replaces the manifest on disk when it is committed. */
export function draftManifest(disk: Disk, directory: AofDirectory, manifest: Manifest): NewFile {
  const name = directory.file(directory.manifestName)
  const file = disk.create(directory.file(directory.temporaryName('manifest')), name, () => {})
  const bytes = printManifest(manifest)
  file.write(bytes, bytes.length)
  return file
}
