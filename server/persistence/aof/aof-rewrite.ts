/**
 * One rewrite of the append only file. It opens a new incremental file, which receives what is written after
 * a certain log offset, and makes a snapshot of the data at that offset, which becomes the new base. Only
 * when the base is complete and durable does the manifest name it and turn the earlier files into history.
 * Until then the old files together with the new incremental one are the data, so a rewrite may fail at any
 * point. The manifest names the new file when the previous one is complete and durable, and only then is it
 * written to: so only the last file in the manifest can end inside a command.
 *
 * While no earlier file is valid (`initial`: the file was just switched on, or the data was replaced), the
 * manifest names the new incremental file together with its base, not before. After a full sync that base may
 * be on the disk already (`received-base.ts`).
 */
import type { Server } from '../../engine/server.ts'
import { SLICE_US } from '../../engine/slices.ts'
import type { beginCommandFile } from '../commands/command-file.ts'
import type { Disk } from '../disk.ts'
import { ImageCopy } from '../image-copy.ts'
import type { WrittenImage } from '../image-file.ts'
import { beginRdbFile } from '../open-image.ts'
import type { AofFiles } from './aof-files.ts'
import type { AppendDisk, AppendFile } from './append-disk.ts'
import { type AofPart, type Manifest, withBase, withIncremental } from './manifest.ts'
import type { ReceivedBase } from './received-base.ts'
import { headerOf, type Segment, writeFirstLines } from './segment.ts'

/**
 * `start`: like `initial`, when the server starts without any file; not reported as a rewrite. `alone`: the
 * append only file is off, and only a base is made. `moved`: the file is created anew in another directory,
 * without the earlier files; so here, too, the manifest names the new incremental file together with its
 * base.
 */
export type RewriteKind = 'usual' | 'initial' | 'start' | 'alone' | 'moved'

export interface RewriteParts {
  readonly server: Server
  readonly disk: Disk
  commandFile(): { readonly beginCommandFile: typeof beginCommandFile }
  readonly appendDisk: AppendDisk
  readonly files: AofFiles
  /** Whether the data is complete and it is our turn to walk it. */
  mayWalk(): boolean
  /** The payload of a full sync, if it is an image of the current data. */
  received(): ReceivedBase | null
  /** The database selected in the log's stream, or -1 when the next write will select one. */
  streamDb(): number
  /** Address of the primary that the data comes from, or null. */
  origin(): string | null
  /** Asks for slices. */
  wake(): void
}

interface RewriteEvents {
  /** The snapshot has begun: what is logged from now on goes into this file. */
  began(segment: Segment): void
  /** The base is being written. */
  writes(base: WrittenImage): void
  /** The rewrite has ended: the size of the base, or the error. */
  ended(baseBytes: number, error: string | null): void
}

export class AofRewrite {
  readonly kind: RewriteKind
  /** Wall-clock ms of the start. */
  readonly startedAt: number
  private readonly parts: RewriteParts
  private readonly events: RewriteEvents
  /** Whether the base is an RDB file: as it was set when the rewrite was asked for. */
  private readonly preamble: boolean
  /** The manifest before the rewrite, and the current one. */
  private readonly before: Manifest
  private manifest: Manifest
  private file: AppendFile | null
  private ready: boolean
  private base: WrittenImage | null
  /**
   * Whether the manifest names the new incremental file; whether the base is complete; whether the manifest
   * with both is being written.
   */
  private entered: boolean
  private based: boolean
  private naming: boolean
  private over: boolean
  private isAnnounced: boolean
  private readonly removeNotice: () => void

  constructor(parts: RewriteParts, events: RewriteEvents, manifest: Manifest, kind: RewriteKind) {
    this.kind = kind
    this.startedAt = parts.server.keyspace.state.now
    this.parts = parts
    this.events = events
    this.preamble = parts.server.store.bool('aof-use-rdb-preamble')
    this.before = manifest
    this.manifest = manifest
    this.file = null
    this.ready = false
    this.base = null
    this.entered = kind !== 'usual'
    this.based = false
    this.naming = false
    this.over = false
    const prepared = kind === 'alone' ? null : parts.files.takePrepared()
    // A rewrite that a client has asked for begins at once.
    this.isAnnounced = prepared !== null || kind === 'alone'
    this.removeNotice = parts.files.announce(prepared?.part.seq ?? manifest.incrementalSeq + 1, () => {
      this.isAnnounced = true
      if (this.ready) parts.wake()
    })
    if (kind === 'alone') this.prepared()
    else if (prepared !== null) this.take(prepared.part, prepared.file)
    else this.open()
  }

  private open(): void {
    const { appendDisk, files } = this.parts
    const part = withIncremental(this.manifest, files.directory.stem).incremental.at(-1)!
    // The number counts as used, whatever becomes of the file: the file may still be about to be removed when
    // the next one is created.
    files.used(part)
    appendDisk.make(files.directory.file(part.name), (file, error) => {
      if (file === null) this.fail(`Can't open the append-only file ${part.name}: ${error}`)
      else this.take(part, file)
    })
  }

  /** Takes the new incremental file. */
  private take(part: AofPart, file: AppendFile): void {
    this.file = file
    const incremental = [...this.manifest.incremental, part]
    this.manifest = { ...this.manifest, incremental, incrementalSeq: part.seq }
    if (this.over) return this.leaveFile()
    const when = this.kind === 'start' ? 'server start' : 'background rewrite'
    this.parts.server.logger.notice(`Creating AOF incr file ${part.name} on ${when}`)
    this.prepared()
  }

  private prepared(): void {
    this.parts.files.plan(this.manifest.incremental.at(-1) ?? null, error => {
      if (error !== null) this.fail(`Error trying to write the AOF manifest: ${error}`)
      this.ready = true
      this.parts.wake()
    })
  }

  /** How the manifest comes to name the new file when the writer reaches it. */
  private entrance(): Pick<Segment, 'approach' | 'enter'> {
    const { files } = this.parts
    const { incremental, incrementalSeq } = this.manifest
    const named = {
      ...this.before,
      incremental: [...this.before.incremental, ...incremental],
      incrementalSeq,
    }
    return {
      approach: () => (this.entered ? undefined : files.draft(named)),
      enter: done => {
        if (this.entered) return done(null)
        files.save(named, error => {
          this.entered = error === null
          done(error)
          this.nameBase()
        })
      },
    }
  }

  /** Works for a slice: begins the snapshot when possible, or continues it; true when there is more. */
  slice(budgetUs = SLICE_US): boolean {
    if (!this.ready || !this.isAnnounced || this.over) return false
    if (this.base === null) {
      if (!this.parts.mayWalk()) return false
      this.base = this.begin()
      this.events.writes(this.base)
    }
    return this.base.slice(budgetUs)
  }

  get mayRide(): boolean {
    return this.ready && this.isAnnounced && this.preamble && this.base === null
  }

  /** Begins with the walk of a full sync, instead of one of its own. */
  ride(lost: () => void): ImageCopy {
    const { disk, wake } = this.parts
    const { temporary, name } = this.cut('rdb')
    const ended = (error: string | null): void => this.complete(error)
    const copy = new ImageCopy(disk.create(temporary, name, wake), { wake, ended, lost })
    this.base = copy
    this.events.writes(copy)
    return copy
  }

  private begin(): WrittenImage {
    const { disk, server, wake } = this.parts
    const received = this.parts.received()
    const ended = (error: string | null): void => this.complete(error)
    if (received !== null) {
      server.logger.notice('The full sync is kept as the AOF base')
      return received.keepAs(this.cut('rdb').name, ended)
    }
    const events = { wake, ended, served: this.kind !== 'start' }
    return this.preamble
      ? beginRdbFile(server, disk, this.cut('rdb'), { place: null, aofBase: true, ...events })
      : this.parts.commandFile().beginCommandFile(server, disk, this.cut('aof'), events)
  }

  /** From now on what is logged goes into the new file. Returns the names for a base of the current data. */
  private cut(form: 'rdb' | 'aof'): { temporary: string; name: string } {
    const { files, origin, server, streamDb } = this.parts
    const { directory } = files
    const { replicationLog, logger } = server
    this.manifest = withBase(this.manifest, directory.stem, form, this.kind !== 'alone')
    if (this.file !== null) {
      const header = headerOf(replicationLog, streamDb())
      const part = files.growing(this.manifest.incremental.at(-1)!.name, this.file)
      const unsynced = writeFirstLines(part, replicationLog, origin(), streamDb())
      const start = { ...part, at: replicationLog.end, header, unsynced }
      this.events.began({ ...start, ...this.entrance() })
    }
    if (this.kind !== 'start') logger.notice('Background append only file rewriting started')
    const temporary = directory.file(directory.temporaryName('base'))
    return { temporary, name: directory.file(this.manifest.base!.name) }
  }

  /** The base is complete, or has failed. */
  private complete(error: string | null): void {
    if (error !== null) return this.fail(`Write error writing append only file on disk: ${error}`)
    const when = this.kind === 'start' ? ' on server start' : ''
    this.parts.server.logger.notice(`Created AOF base file ${this.manifest.base!.name}${when}`)
    this.based = true
    const { bytesWritten: size, sum } = this.base!
    this.parts.files.sumFile.sums.set(this.manifest.base!.name, { size, sum })
    this.nameBase()
  }

  /** Replaces the old files by the base in the manifest. */
  private nameBase(): void {
    if (this.over || this.naming || !this.based || !this.entered) return
    this.naming = true
    this.parts.files.save(this.manifest, error => {
      if (this.over) return
      if (error !== null) this.fail(`Error trying to write the AOF manifest: ${error}`)
      else this.end(this.base!.bytesWritten, null)
    })
  }

  private fail(reason: string): void {
    if (this.over) return
    this.parts.server.logger.warning(reason)
    this.stop()
    this.events.ended(0, reason)
  }

  /** Cancels the rewrite without calling `ended`. */
  stop(): void {
    this.over = true
    // Its rename may be under way, and must not replace the next base.
    if (this.base?.isClosing) this.parts.files.usedBase(this.manifest.base!)
    this.base?.stop()
    this.leaveFile()
    this.removeNotice()
  }

  /** Removes the new incremental file, unless the manifest names it or is about to. */
  private leaveFile(): void {
    if (this.file === null || this.naming) return
    const began = this.base !== null
    if (!began) this.file.close()
    if (began && (this.kind === 'usual' || this.kind === 'moved')) return
    this.parts.appendDisk.remove(
      this.parts.files.directory.file(this.manifest.incremental.at(-1)!.name),
      () => {},
    )
  }

  private end(bytes: number, error: string | null): void {
    this.over = true
    this.removeNotice()
    this.events.ended(bytes, error)
  }
}
