/**
 * The files of an append only file: the manifest on disk, the numbers for new files, and the removal of files
 * that are no longer needed.
 *
 * A new file never replaces an existing one (`part-names.ts`). The manifest is known if the file was loaded
 * at start; if it is switched on later, the directory is read first.
 *
 * When the working directory changes (CONFIG SET dir), the file stays where it is until the next rewrite: as
 * in Redis, that creates it anew in the other directory.
 *
 * An append only file that this server never loaded may be the only copy of some data: the one in that other
 * directory, or one that is newer than what the server started from. Redis removes its files when the new one
 * is complete; here they stay, with their manifest under another name next to them.
 */

import { latin1 } from '../../../shared/bytes/text.ts'
import { utf8 } from '../../../shared/config/split-args.ts'
import type { Server } from '../../engine/server.ts'
import type { Disk, NewFile } from '../disk.ts'
import { RunningSum } from '../files/running-sum.ts'
import { AofRepair } from './aof-repair.ts'
import { type AppendDisk, type AppendFile, Refused } from './append-disk.ts'
import { ChecksumFile, type ChecksumFileParts } from './checksum-file.ts'
import {
  type AofPart,
  EMPTY_MANIFEST,
  type Manifest,
  ManifestError,
  parseManifest,
  printManifest,
  withBase,
  withIncremental,
} from './manifest.ts'
import { AofDirectory, draftManifest } from './manifest-file.ts'
import { type FoundPart, numberedAbove, partsAmong, unnamed } from './part-names.ts'
import type { GrowingPart } from './segment.ts'

/** An incremental file that is not in any manifest yet. */
interface FreshPart {
  readonly part: AofPart
  readonly file: AppendFile
}

export interface FileParts {
  /** Writes manifests, which must not wait for a base. */
  readonly manifests: Disk
  readonly appendDisk: AppendDisk
  readonly system: ChecksumFileParts
}

export class AofFiles {
  readonly directory: AofDirectory
  readonly sumFile: ChecksumFile
  readonly repair: AofRepair
  manifest: Manifest
  /** What the manifest on disk contains; null while that is uncertain. */
  manifestBytes: Uint8Array | null = null
  /** At start: the existing append only file is older than what is loaded instead; see `outdate`. */
  isOutdated: boolean
  private readonly server: Server
  private readonly manifests: Disk
  private readonly appendDisk: AppendDisk
  /** Whether `manifest` is what is on disk. */
  private known: boolean
  /**
   * Whether old parts are being removed, whether a manifest is being written, and the plan for the first one.
   */
  private cleaning: boolean
  private saving: boolean
  private planned: Manifest | null
  private prepared: FreshPart | null
  private drafted: { readonly manifest: Manifest; readonly file: NewFile } | null = null
  /** Whether the next manifest moves it to another directory. */
  private moving: boolean
  /** The directory of its files if that is no longer the working directory, else null. */
  private owner: string | null
  /** Whether the directory contains newer data that was not loaded. */
  private isLeftOut: boolean
  /** Called when old parts have been removed. */
  private readonly cleaned: () => void

  constructor(server: Server, { manifests, appendDisk, system }: FileParts, cleaned: () => void) {
    this.sumFile = new ChecksumFile(server, system)
    this.repair = new AofRepair(server, system.turns, system.files, this)
    this.directory = new AofDirectory(server.store)
    this.manifest = EMPTY_MANIFEST
    this.server = server
    this.manifests = manifests
    this.appendDisk = appendDisk
    this.known = false
    this.cleaning = false
    this.saving = false
    this.planned = null
    this.prepared = null
    this.moving = false
    this.owner = null
    this.isLeftOut = false
    this.isOutdated = false
    this.cleaned = cleaned
    server.store.onPut('dir', (path, previous) => {
      const { directory } = this
      directory.left ??= utf8(previous)
      if (directory.left === utf8(path)) directory.left = null
      this.owner ??= utf8(previous)
      if (this.owner === utf8(path)) this.owner = null
      return null
    })
  }

  /** Whether a manifest is being written, or will be. */
  get busy(): boolean {
    return this.cleaning || this.saving
  }

  /** Takes the manifest that was found at start. */
  found(manifest: Manifest): void {
    this.manifest = manifest
    this.known = !this.isOutdated
    this.manifestBytes ??= printManifest(manifest)
    // Left by a process that ended after it had saved its first manifest.
    if (manifest.base !== null || manifest.incremental.length > 0) this.removePlan()
  }

  /** An incremental file that is about to be written to. */
  growing(name: string, file: AppendFile, sums: RunningSum = new RunningSum()): GrowingPart {
    this.sumFile.sums.set(name, sums)
    return { file, sums, readable: this.repair.readable(name, sums) }
  }

  /** Whether the next rewrite creates it in another directory. */
  get moves(): boolean {
    return this.moving || this.directory.left !== null
  }

  /** Moves to the current working directory. */
  move(): void {
    this.dropPrepared()
    this.moving = true
    this.directory.left = null
    this.forget()
  }

  /** The server has started without the existing append only file, although that has the newest data. */
  leftOut(): void {
    this.isLeftOut = true
  }

  /**
   * A save begins while the append only file is off, or has no base yet. The returned function, called when
   * the save has succeeded, notes that the saved data is newer than the existing append only file: a server
   * that starts with `appendonly yes` then begins with the saved data. Redis loses it.
   */
  outdate(): () => void {
    const { directory } = this
    const manifest = this.isLeftOut ? EMPTY_MANIFEST : this.onDisk()
    if (typeof manifest === 'string' || manifest === EMPTY_MANIFEST) return () => {}
    const text = printManifest(manifest)
    return () => {
      const name = directory.file(directory.outdatedName)
      if (this.appendDisk.textNow(name) === latin1(text)) return
      const refusal = this.appendDisk.writeNow(name, text)
      if (refusal !== null) this.server.logger.warning(`Can't write ${directory.outdatedName}: ${refusal}`)
    }
  }

  /**
   * The directory must be read again before the next file is created: it does not belong to this server for
   * now.
   */
  forget(): void {
    this.known = false
  }

  /** Stops using the files, so that another server may have them. */
  leave(): void {
    this.forget()
    this.sumFile.close()
    this.appendDisk.disclaim()
  }

  /** Claims the files for this server. Returns null, or why that is impossible. */
  claim(): string | null {
    const { path, stem } = this.directory
    const refusal = this.appendDisk.claim(path, stem)
    return refusal === null ? null : `Can't open or create append-only dir ${path}: ${refusal}`
  }

  /** Determines the numbers of the next files. Returns null, or why that is impossible. */
  number(): string | null {
    const { directory, appendDisk } = this
    const refusal = this.claim()
    if (refusal !== null) return refusal
    const names = appendDisk.namesNow(directory.path)
    if (names instanceof Refused)
      return `Can't open or create append-only dir ${directory.path}: ${names.reason}`
    const found = partsAmong(names, directory.stem)
    if (!this.known) {
      const refusal = this.read()
      if (refusal !== null) return refusal
      this.known = true
      this.tellOf(unnamed(found, this.manifest))
    }
    this.manifest = numberedAbove(this.manifest, found)
    return null
  }

  private read(): string | null {
    const manifest = this.onDisk()
    if (typeof manifest === 'string') return manifest
    const baseSeq = Math.max(manifest.baseSeq, this.manifest.baseSeq)
    const incrementalSeq = Math.max(manifest.incrementalSeq, this.manifest.incrementalSeq)
    const isStrange = manifest !== EMPTY_MANIFEST && (this.isLeftOut || this.owner !== null)
    this.manifest = { ...(isStrange ? EMPTY_MANIFEST : manifest), baseSeq, incrementalSeq }
    return isStrange ? this.putAside(manifest) : null
  }

  /** The manifest on disk, `EMPTY_MANIFEST` when there is none, or why it cannot be read. */
  onDisk(): Manifest | string {
    const name = this.directory.file(this.directory.manifestName)
    const text = this.appendDisk.textNow(name)
    if (text instanceof Refused) return `Can't read the AOF manifest ${name}: ${text.reason}`
    try {
      return text === null ? EMPTY_MANIFEST : parseManifest(text)
    } catch (error) {
      if (!(error instanceof ManifestError)) throw error
      return `Can't read the AOF manifest ${name}: ${error.message}`
    }
  }

  /**
   * Keeps the files of `manifest`, and the manifest under another name. Returns null, or why that is
   * impossible.
   */
  private putAside(manifest: Manifest): string | null {
    const { path, manifestName } = this.directory
    const name = `${manifestName}.${manifest.baseSeq}-${manifest.incrementalSeq}`
    const refusal = this.appendDisk.writeNow(this.directory.file(name), printManifest(manifest))
    if (refusal !== null) return `Can't write the AOF manifest ${name}: ${refusal}`
    this.server.logger.warning(
      `The append only file in ${path} was never loaded: its files stay. To start from it, set appendonly ` +
        `to yes in the configuration and put ${name} in the place of ${manifestName}`,
    )
    return null
  }

  /** Logs the parts that are left alone because no manifest names them. */
  tellOf(left: readonly FoundPart[]): void {
    if (left.length === 0) return
    this.server.logger.warning(
      `No AOF manifest names these files in ${this.directory.path}, they are neither loaded nor changed: ` +
        `${left.map(({ name }) => name).join(', ')}`,
    )
  }

  /**
   * Creates the next incremental file in advance, to find out whether that is possible. Returns null, or why
   * it is not.
   */
  prepare(): string | null {
    const refusal = this.number()
    if (refusal !== null) return refusal
    const { directory } = this
    const part = withIncremental(this.manifest, directory.stem).incremental.at(-1)!
    const file = this.appendDisk.makeNow(directory.file(part.name))
    if (file instanceof Refused) return `Can't open the append-only file ${part.name}: ${file.reason}`
    this.used(part)
    this.prepared = { part, file }
    return null
  }

  /** Returns the file created in advance; only once. */
  takePrepared(): FreshPart | null {
    const { prepared } = this
    this.prepared = null
    return prepared
  }

  /** Removes the file created in advance, which is not needed. */
  dropPrepared(): void {
    const prepared = this.takePrepared()
    if (prepared === null) return
    prepared.file.close()
    this.appendDisk.remove(this.directory.file(prepared.part.name), () => {})
  }

  /** Marks a number as used, whatever becomes of its file. */
  used({ seq }: AofPart): void {
    this.manifest = { ...this.manifest, incrementalSeq: Math.max(seq, this.manifest.incrementalSeq) }
  }

  /** The same for a base. */
  usedBase({ seq }: AofPart): void {
    this.manifest = { ...this.manifest, baseSeq: Math.max(seq, this.manifest.baseSeq) }
  }

  /**
   * If there is no manifest: writes down what the first one will contain, before there is a base. Calls
   * `done` with null, or with why that is impossible; at once if there is a manifest.
   */
  plan(incremental: AofPart | null, done: (error: string | null) => void): void {
    const { directory, manifest } = this
    if (manifest.base !== null || manifest.incremental.length > 0) return done(null)
    const { base } = withBase(manifest, directory.stem, 'rdb', false)
    // What a failed attempt left behind does not belong to it.
    const { planned } = this
    const failed = planned === null ? [] : [planned.base!, ...planned.incremental, ...planned.history]
    const parts = incremental === null ? [] : [incremental]
    const plan = { ...manifest, base, incremental: parts, history: failed }
    this.planned = plan
    this.saving = true
    this.appendDisk.write(directory.file(directory.planName), printManifest(plan), error => {
      this.saving = false
      done(error)
    })
  }

  /**
   * Creates the notice (`noticeName`) for the next base and that incremental file, and returns a function
   * that removes it. Calls `done` also after a failure. The first parts have their plan instead.
   */
  announce(incrementalSeq: number, done: () => void): () => void {
    const { appendDisk, directory, manifest } = this
    if (manifest.base === null && manifest.incremental.length === 0) {
      done()
      return () => {}
    }
    const name = directory.noticeName(manifest.baseSeq + 1, incrementalSeq)
    let awaited = 2
    const remove = (): void => {
      if (--awaited === 0) appendDisk.remove(directory.file(name), () => {})
    }
    appendDisk.make(directory.file(name), file => {
      file?.close()
      remove()
      done()
    })
    return remove
  }

  private removePlan(): void {
    this.planned = null
    this.appendDisk.remove(this.directory.file(this.directory.planName), () => {})
  }

  /** Writes and syncs a manifest that `save` may be asked for next. The result drops it unless it was. */
  draft(manifest: Manifest): () => void {
    this.dropDraft()
    const file = draftManifest(this.manifests, this.directory, manifest)
    file.syncAhead?.()
    this.drafted = { manifest, file }
    return () => {
      if (this.drafted?.file === file) this.dropDraft()
    }
  }

  private dropDraft(): void {
    this.drafted?.file.abandon()
    this.drafted = null
  }

  /** Replaces the manifest on disk; one call at a time. */
  save(manifest: Manifest, done: (error: string | null) => void): void {
    this.saving = true
    if (this.drafted?.manifest !== manifest || this.drafted.file.error !== null) this.dropDraft()
    const file = this.drafted?.file ?? draftManifest(this.manifests, this.directory, manifest)
    this.drafted = null
    this.manifestBytes = null
    file.commit(error => {
      this.saving = false
      if (error === null) {
        const incrementalSeq = Math.max(manifest.incrementalSeq, this.manifest.incrementalSeq)
        const baseSeq = Math.max(manifest.baseSeq, this.manifest.baseSeq)
        this.manifest = { ...manifest, baseSeq, incrementalSeq }
        this.moving = false
        if (this.directory.left === null) this.owner = null
        this.isLeftOut = false
        if (this.isOutdated)
          this.appendDisk.remove(this.directory.file(this.directory.outdatedName), () => {})
        this.isOutdated = false
        if (this.planned !== null) this.removePlan()
        this.manifestBytes = printManifest(manifest)
        if (this.server.store.bool('appendonly')) this.sumFile.describe(this.directory, manifest)
      }
      done(error)
    })
  }

  /** Removes the files that are no longer needed. */
  clean(): void {
    const { base, incremental } = this.manifest
    const { store, logger } = this.server
    const live = new Set([base, ...incremental].map(part => part?.name))
    const history = this.manifest.history.filter(({ name }) => !live.has(name))
    if (history.length === 0 || store.bool('aof-disable-auto-gc')) return
    this.cleaning = true
    let left = history.length
    const gone = (): void => {
      if (--left === 0) this.forgetHistory()
    }
    for (const { name } of history) {
      this.sumFile.sums.delete(name)
      if (this.repair.setAside(name, gone)) continue
      logger.notice(`Removing the history file ${name} in the background`)
      this.appendDisk.remove(this.directory.file(name), gone)
    }
  }

  private forgetHistory(): void {
    this.save({ ...this.manifest, history: [] }, error => {
      this.cleaning = false
      if (error !== null) this.server.logger.warning(`Error trying to write the AOF manifest: ${error}`)
      this.cleaned()
    })
  }
}
