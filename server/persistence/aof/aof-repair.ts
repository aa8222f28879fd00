/**
 * The damaged files of an append only file. A rewrite repairs them all. It keeps the last damaged base and
 * incremental file as evidence, under fixed names, so that a disk that fails again and again does not fill.
 */

import { crc32 } from '../../../shared/bytes/crc32.ts'
import { EVIDENCE } from '../../../shared/disk/checked-text.ts'
import type { Files } from '../../../shared/ports/files.ts'
import { FROM_MEMORY, type KeptFile } from '../../engine/damage.ts'
import type { Server } from '../../engine/server.ts'
import type { LogPart } from '../../log/extents.ts'
import type { Turns } from '../../scheduler/turns.ts'
import { ReadingFile } from '../files/reading-file.ts'
import { RunningSum } from '../files/running-sum.ts'
import type { ChecksumFile } from './checksum-file.ts'
import { type Manifest, partsOf } from './manifest.ts'
import type { AofDirectory } from './manifest-file.ts'

/** `AofFiles`, as far as this file needs it. */
interface Parts {
  readonly directory: AofDirectory
  readonly sumFile: ChecksumFile
  readonly manifest: Manifest
  /** What the manifest on disk contains; null while that is uncertain. */
  readonly manifestBytes: Uint8Array | null
}

export class AofRepair {
  /** The parts have writes that the memory lacks, and no other server has supplied them. */
  keepsAll = false
  /** Absolute paths, by name. */
  private readonly damaged = new Map<string, string>()
  private readonly server: Server
  private readonly turns: Turns
  private readonly files: Files
  private readonly parts: Parts

  constructor(server: Server, turns: Turns, files: Files, parts: Parts) {
    this.server = server
    this.turns = turns
    this.files = files
    this.parts = parts
  }

  get isDue(): boolean {
    return this.damaged.size > 0
  }

  pathOf(name: string): string {
    return this.files.resolve(this.parts.directory.file(name))
  }

  /** Damage to the manifest or to that part has been reported. */
  add(name: string, path: string = this.pathOf(name)): void {
    this.damaged.set(name, path)
  }

  /** A part as the backlog reads it. */
  readable(name: string, sums: RunningSum): LogPart {
    const path = this.pathOf(name)
    const damaged = (what: string): void => {
      this.server.damage.found(path, what, FROM_MEMORY)
      this.add(name, path)
    }
    return { reader: () => new ReadingFile(this.turns, this.files, path, sums, damaged) }
  }

  /** For the scrub, as long as `isOurs` holds. */
  kept(isOurs: () => boolean): KeptFile[] {
    const { parts } = this
    const { directory, manifestBytes: bytes } = parts
    if (bytes === null || !isOurs()) return []
    const all = new Map(partsOf(parts.manifest).map(({ name }) => [name, parts.sumFile.sums.get(name)]))
    all.set(directory.manifestName, { size: bytes.length, sum: crc32(bytes) })
    return [...all].flatMap(([name, sums]) => {
      if (sums === undefined || this.damaged.has(name)) return []
      const cuts = (): number => (sums instanceof RunningSum ? sums.cuts : 0)
      const cutsBefore = cuts()
      const path = this.pathOf(name)
      const isCurrent = (): boolean => isOurs() && parts.manifestBytes === bytes && cuts() === cutsBefore
      return { path, size: sums.size, sum: sums.sum, isCurrent, mend: () => this.add(name, path) }
    })
  }

  /** Keeps a part that is no longer needed, if it is evidence; otherwise returns false. */
  setAside(name: string, done: () => void): boolean {
    if (!this.keepsAll && !this.damaged.has(name)) return false
    const kept = this.pathOf((this.keepsAll ? name : name.replace(/\.\d+(\.\w+)\.\w+$/, '$1')) + EVIDENCE)
    this.files.rename(this.pathOf(name), kept, error => {
      this.turns.begin()
      if (error === null) this.server.logger.notice(`${name} is kept as ${kept}`)
      done()
    })
    return true
  }

  /** A rewrite has ended, or the file is off: only these parts are still in use. */
  settle(manifest: Manifest): void {
    this.keepsAll = false
    for (const [name, path] of this.damaged) {
      if (partsOf(manifest).some(part => part.name === name)) continue
      this.damaged.delete(name)
      this.server.damage.mended(path)
    }
  }
}
