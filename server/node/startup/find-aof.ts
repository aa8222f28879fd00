/**
 * Finds the parts of the append only file when the server starts: those in the manifest, or the single file
 * of an older Redis, which becomes the base once it has been loaded.
 *
 * Anything unexpected is thrown, with the names of the files and possible remedies: parts without a
 * manifest (Redis would start empty and overwrite them), or a directory, pipe or file where something else
 * should be. What a killed process left behind is repaired, removed, or reported and left alone.
 */

import { trim } from '../../../shared/bytes/ascii.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import { attempt, orMissing, orNull } from '../../../shared/disk/attempt.ts'
import { faultOfRead } from '../../../shared/disk/checked-text.ts'
import { FileError, type FileInfo, type Files } from '../../../shared/ports/files.ts'
import type { Server } from '../../engine/server.ts'
import type { AofFiles } from '../../persistence/aof/aof-files.ts'
import {
  type AofPart,
  EMPTY_MANIFEST,
  fromOldFile,
  type Manifest,
  ManifestError,
  parseManifest,
  partsOf,
  printManifest,
} from '../../persistence/aof/manifest.ts'
import type { AofDirectory } from '../../persistence/aof/manifest-file.ts'
import {
  type FoundPart,
  manifestOf,
  numberedAbove,
  partsAmong,
  unnamed,
} from '../../persistence/aof/part-names.ts'
import { NOT_REGULAR } from '../../persistence/files/append-files.ts'
import { Damaged } from './damaged-start.ts'
import { removeKilledRewrites, removeKilledSaves } from './leftovers.ts'
import { Fatal } from './load-context.ts'

const BEGINNING = 1024 * 1024

export class FindAof {
  private readonly parts: AofFiles
  private readonly files: Files
  private readonly directory: AofDirectory
  private readonly server: Server
  /** Whether the base is the file of an older Redis, and still next to the directory. */
  hasOldFile: boolean

  constructor(parts: AofFiles, server: Server, files: Files) {
    this.parts = parts
    this.files = files
    this.directory = parts.directory
    this.server = server
    this.hasOldFile = false
  }

  /**
   * The manifest; `EMPTY_MANIFEST` when there is no append only file.
   * @throws Fatal or Damaged
   */
  manifest(): Manifest {
    const { directory } = this
    const refusal = this.parts.claim()
    if (refusal !== null) throw new Fatal(refusal)
    removeKilledSaves(this.server, this.files)
    removeKilledRewrites(this.server, this.files, directory, this.names(), this.readable())
    const names = this.names()
    this.tellOfTemporaries(names)
    if (this.parts.isOutdated) return EMPTY_MANIFEST
    const found = partsAmong(names, directory.stem)
    if (!names.includes(directory.manifestName)) return this.withoutManifest(names, found)
    const manifest = this.read(directory.file(directory.manifestName))
    this.parts.tellOf(unnamed(found, manifest))
    return manifest
  }

  /** A manifest of the parts that are there. */
  reconstruct(): Manifest {
    return manifestOf(partsAmong(this.names(), this.directory.stem))
  }

  /** Whether the beginning of a part shows that its log was replicated. */
  namesHistory(): boolean {
    return partsOf(this.reconstruct()).some(part => {
      const text = this.beginningOf(this.pathOf(part))
      return part.name.endsWith('.rdb') ? text.includes('\naof-offset') : /^#(HISTORY|OFFSET):\d/m.test(text)
    })
  }

  /** Whether damage to that file may have taken such a line with it. Another program's file never had one. */
  mayHaveNamedHistory(path: string): boolean {
    return path.endsWith('.incr.aof') && /^\0|#CRC:/.test(this.beginningOf(path))
  }

  /** With zeros for what cannot be read. */
  private beginningOf(path: string): string {
    const file = orNull(() => this.files.openNow(path, 'read'))
    const bytes = Buffer.alloc(BEGINNING)
    orNull(() => file?.readNow(bytes, 0))
    file?.closeNow()
    return latin1(bytes)
  }

  /** The manifest; null if it is missing or cannot be read, which is reported later. */
  private readable(): Manifest | null {
    if (!this.infoOf(this.directory.file(this.directory.manifestName))?.isFile) return null
    const manifest = this.parts.onDisk()
    return typeof manifest === 'string' ? null : manifest
  }

  private names(): string[] {
    const { path } = this.directory
    const names = attempt(() => orMissing(() => this.files.listNow(path), []))
    if (!(names instanceof FileError)) return names
    throw new Fatal(`Can't open or create append-only dir ${path}: ${names.message}`)
  }

  private read(path: string): Manifest {
    try {
      if (!this.files.infoNow(path).isFile)
        throw new Fatal(`Can't read the AOF manifest ${path}: ${NOT_REGULAR}`)
      this.parts.manifestBytes = this.files.readNow(path)
      return parseManifest(latin1(this.parts.manifestBytes))
    } catch (error) {
      if (error instanceof FileError) throw failure(path, error, `Can't read the AOF manifest ${path}`)
      if (!(error instanceof ManifestError)) throw error
      const { line, message, text } = error
      throw new Damaged(path, `its line ${line} cannot be read`, [
        `The manifest ${path} of the append only file cannot be read: line ${line}`,
        '*** FATAL AOF MANIFEST FILE ERROR ***',
        ...(text === null ? [] : [`Reading the manifest file, at line ${line}`, `>>> '${text}'`]),
        message,
      ])
    }
  }

  // Without a manifest --------------------------------------------------------------------------------------

  private withoutManifest(names: readonly string[], found: readonly FoundPart[]): Manifest {
    const { directory } = this
    const begun = this.begunBefore(names, found)
    if (begun !== null) return begun
    // A process was killed before it wrote anything to an empty file.
    const parts = found.filter(part => !this.isEmpty(part))
    if (parts.length > 0) this.refuse(parts, found)
    const others = names.filter(name => name.endsWith('.manifest') && !name.startsWith('temp-'))
    if (others.length > 0) {
      this.server.logger.warning(
        `There is no append only file called ${directory.stem} in ${directory.path}, but there are others ` +
          `(appendfilename was another?), which are not loaded: ${others.join(', ')}`,
      )
    }
    return this.oldFile(names)
  }

  private refuse(parts: readonly FoundPart[], found: readonly FoundPart[]): never {
    const { directory, server } = this
    const lines = trim(Buffer.from(printManifest(manifestOf(found))).latin1Slice()).split('\n')
    const path = directory.file(directory.manifestName)
    throw new Damaged(path, 'it is missing', [
      `The AOF manifest ${path} does not exist, but these files do in ` +
        `${directory.path}: ${parts.map(({ name }) => name).join(', ')}`,
      'To start without them would lose what they hold. You can: 1) Put the manifest back; if these files ' +
        `belong together its lines are: '${lines.join("', '")}'. 2) Move the files away: the server then ` +
        `begins with what ${server.store.path('dbfilename')} holds, or empty.`,
    ])
  }

  /**
   * A process ended while it created the first append only file. If its base is complete, everything is there
   * and only the manifest was missing. Otherwise nothing in it counted yet, and its new file is removed.
   */
  private begunBefore(names: readonly string[], found: readonly FoundPart[]): Manifest | null {
    const { directory, server } = this
    if (!names.includes(directory.planName)) return null
    const plan = this.plan()
    if (plan === null) return null
    const planned = (part: FoundPart): boolean => {
      const of = part.type === 'base' ? [plan.base] : plan.incremental
      return of.some(other => other?.seq === part.seq)
    }
    const failed = new Set(plan.history.map(({ name }) => name))
    const ours = found.filter(planned)
    const others = found.filter(part => !planned(part) && !failed.has(part.name) && !this.isEmpty(part))
    if (others.length > 0) return null
    if (!ours.some(({ type }) => type === 'base')) {
      for (const { name } of ours) this.files.removeNow(directory.file(name))
      return null
    }
    const whole = ours.length === plan.incremental.length + 1
    if (!whole) return null
    const manifest = numberedAbove(manifestOf(ours), found)
    this.write(manifest)
    server.logger.notice(
      `The server stopped before it could write the AOF manifest ${directory.manifestName}: written now`,
    )
    return manifest
  }

  /** The manifest that was prepared; null when it cannot be read. */
  private plan(): Manifest | null {
    try {
      return parseManifest(latin1(this.files.readNow(this.directory.file(this.directory.planName))))
    } catch {
      return null
    }
  }

  private write(manifest: Manifest): void {
    const { directory } = this
    const path = directory.file(directory.manifestName)
    const failure = this.server.parts.world.writeFile(path, printManifest(manifest))
    if (failure !== null) throw new Fatal(`Can't write the AOF manifest ${path}: ${failure}`)
  }

  /** The append only file of an older Redis is a single file next to the directory: it becomes the base. */
  private oldFile(names: readonly string[]): Manifest {
    const { directory } = this
    const old = directory.stem
    if (!this.infoOf(old)?.isFile) return EMPTY_MANIFEST
    if (names.includes(old)) {
      throw new Fatal(
        `The append only file ${old} cannot be moved to ${directory.path}: such a file is there`,
      )
    }
    this.hasOldFile = true
    return fromOldFile(old)
  }

  /** Moves such a file into the directory. One that cannot be loaded is left where its owner has put it. */
  adoptOldFile(): void {
    if (!this.hasOldFile) return
    this.hasOldFile = false
    const { directory } = this
    const old = directory.stem
    this.files.makeDirectoryNow(directory.path)
    // If the process ends between these steps, the next start finds the old file, and the manifest that names
    // it.
    this.write(fromOldFile(old))
    this.files.renameNow(old, directory.file(old))
    this.files.syncDirectoryNow(directory.path)
    this.files.syncDirectoryNow('.')
    this.server.logger.notice(
      `Successfully migrated an old-style AOF file (${old}) into the AOF directory (${directory.path}).`,
    )
  }

  // The files -----------------------------------------------------------------------------------------------

  pathOf({ name }: AofPart): string {
    return this.hasOldFile ? name : this.directory.file(name)
  }

  /**
   * Size in bytes of a part that the manifest names.
   * @throws Fatal or Damaged when it is not a regular file
   */
  sizeOf(part: AofPart): number {
    const { directory } = this
    const { name } = part
    const path = this.pathOf(part)
    // An old file that was about to be moved here.
    if (name === directory.stem && this.infoOf(path) === null && this.infoOf(name) !== null)
      this.files.renameNow(name, path)
    const stats = attempt(() => this.files.infoNow(path))
    if (stats instanceof FileError) {
      throw failure(path, stats, `Unable to obtain the AOF file ${name} length. stat`)
    }
    if (!stats.isFile) throw new Fatal(`The AOF file ${name} cannot be loaded: ${NOT_REGULAR}`)
    // A base of commands may be empty; from an empty RDB file Redis would start without data.
    if (stats.size === 0 && name.endsWith('.base.rdb')) {
      throw new Damaged(path, 'it is empty', [
        `The AOF file ${name} is empty, which no RDB image is: its data was lost. Put a copy of it back, ` +
          'or, to start with what was written after it, take its line out of ' +
          `${directory.file(directory.manifestName)} and run holdfast check --accept-edits on that`,
      ])
    }
    return stats.size
  }

  private infoOf(path: string): FileInfo | null {
    return orNull(() => this.files.infoNow(path))
  }

  private isEmpty({ name }: AofPart): boolean {
    const stats = orMissing(() => this.files.infoNow(this.directory.file(name)), null)
    return stats === null || (stats.isFile && stats.size === 0)
  }

  /** Reports the unfinished files of killed processes that may have been other servers. */
  private tellOfTemporaries(names: readonly string[]): void {
    const { directory, server } = this
    const left = names.filter(name => name.startsWith('temp-') && name !== directory.planName)
    const saves = this.files
      .listNow('.')
      .filter(name => /^temp-(rewriteaof-)?(bg-)?\d+(-[0-9a-f]{8})?\.(rdb|aof)$/.test(name))
    const all = [...left.map(name => `${directory.path}/${name}`), ...saves]
    if (all.length === 0) return
    server.logger.notice(
      'A process that was killed has left files that it had not finished; nobody needs them: ' +
        all.join(', '),
    )
  }
}

const GIVE_UP =
  'Put back a copy of the file. Or, to give up a part, take its line out of the manifest, and run ' +
  'holdfast check --accept-edits on that.'

function failure(path: string, error: FileError, doing: string): Error {
  const [what, line] = [faultOfRead(error), `${doing}: ${error.message}`]
  return what === null ? new Fatal(line) : new Damaged(path, what, [GIVE_UP, line])
}
