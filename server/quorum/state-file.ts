/**
 * The file with a member's state (`quorum-state-file`). There is none without a sync set or a record.
 *
 * An election waits for several saves in a row, so a save appends a line and takes one sync, where replacing
 * the file takes two. The last complete line counts. The file is replaced by one line at the first save of a
 * process, after a failure, when it has grown, and at an orderly shutdown.
 *
 * A line begins with `{"format":"<CRC32 of the rest> <number of the save>[ sealed]",`. JSON lets the second
 * `format` override that, so an operator's tool drops it instead of leaving it stale.
 * This file and the checksum file vouch for each other: that one has the number of the last
 * save, and `sealed` says that there is a checksum file.
 */

import { trim } from '../../shared/bytes/ascii.ts'
import { crc32 } from '../../shared/bytes/crc32.ts'
import { latin1, latin1Bytes } from '../../shared/bytes/text.ts'
import { plainText } from '../../shared/config/edited-text.ts'
import { attempt } from '../../shared/disk/attempt.ts'
import { writeAll } from '../../shared/disk/background-file.ts'
import { EVIDENCE, faultOfRead, sumOf } from '../../shared/disk/checked-text.ts'
import { SavedFile } from '../../shared/disk/saved-file.ts'
import { type Done, FileError, type Files, type OpenFile } from '../../shared/ports/files.ts'
import type { KeptFile, Summed } from '../engine/damage.ts'
import type { Server } from '../engine/server.ts'
import type { KnownCommit } from '../persistence/aof/checksums.ts'
import { WRONG_SUM } from '../persistence/files/compare-file.ts'
import { NO_BYTES } from '../persistence/files/running-sum.ts'
import type { MemberState } from './core/member-state.ts'
import { readState } from './stored-state.ts'

const FILE_BYTES_MAX = 64 * 1024
const SUMMED = /^\{"format":"(\w{8})( (\d+)( sealed)?",.*)/s

type Owner = Pick<Server, 'damage' | 'logger' | 'settings' | 'store'>

/** See `ChecksumFile`. */
export interface Witness {
  readonly exists: boolean
  readonly saves: number
  noteSaves(saves: number): void
  readonly commit: KnownCommit | undefined
  noteCommit(commit: KnownCommit): void
  readonly syncedUntil: number
  noteSynced(seconds: number): void
}

export class StateFile {
  /** Whether the append only file had a checksum file when the state that was read was saved. */
  hadSums = false
  private saves = 0
  /** Whether the file was set aside as damaged, by this process or an earlier one, and no other is saved. */
  private isSetAside = false
  private readonly sumFile: Witness
  private hasFailed = false
  private line: Uint8Array = new Uint8Array(0)
  /** The file that ends with our last line, and its size; null if there is none, or a save is under way. */
  private complete: (Summed & { readonly path: string }) | null = null
  /** Counts the blocking writes and removals. A save that was running during one of them is void. */
  private overtaken = 0
  private readonly server: Owner
  private readonly files: Files
  private readonly whole: SavedFile

  constructor(server: Owner, files: Files, sumFile: Witness) {
    this.sumFile = sumFile
    this.server = server
    this.files = files
    this.whole = new SavedFile(files, () => ({
      path: this.path,
      temporary: `${this.path}.tmp`,
      bytes: this.line,
    }))
  }

  private get path(): string {
    return this.files.resolve(this.server.store.path('quorum-state-file'))
  }

  /**
   * Returns the state, null without a file, or why the server must not start.
   * @throws FileError
   */
  read(): MemberState | string | null {
    const bytes = attempt(() => this.files.readNow(this.path))
    if (bytes instanceof FileError) {
      const what = faultOfRead(bytes)
      if (what === null) throw bytes
      this.isSetAside = this.files.existsNow(this.path + EVIDENCE)
      return bytes.code === 'ENOENT' ? null : this.setAside(what)
    }
    const line = trim(lastLine(plainText(latin1(bytes))))
    const [, sum, rest = '', saves, hasSums] = SUMMED.exec(line) ?? []
    const isRight = sum === sumOf(rest)
    // A line without a checksum is from an earlier release, unless what is left of it shows that it had one.
    if (!isRight && (sum !== undefined || line.includes('","format":'))) return this.setAside(WRONG_SUM)
    if (Number(saves) < this.sumFile.saves) return this.setAside('it lacks its last saves')
    this.saves = Number(saves ?? 0)
    this.hadSums = hasSums !== undefined
    const state = readState(line)
    const isLater = isRight || (sum === undefined && /^\{"format":[2-9]/.test(line))
    return state ?? (isLater ? this.refusal() : this.setAside('it cannot be parsed'))
  }

  /**
   * Renames a damaged file. The server gets a new member ID, because under the old one it could vote twice.
   */
  private setAside(what: string): string | null {
    const { path, server } = this
    // Nothing but this file says that the server is in a sync set. Without it, the server would take writes
    // on its own, so it does not start.
    if (server.settings.quorumWrites === 'no' && server.store.text('deployment-id') === '') {
      server.damage.found(path, what, 'Add quorum-writes to the configuration before you remove it.')
      return this.refusal()
    }
    server.damage.found(path, what, 'This server joins its sync set again as a new member.')
    this.files.renameNow(path, path + EVIDENCE)
    this.isSetAside = true
    return null
  }

  /** Why this server must not found a set, or null: another may have confirmed writes that it lacks. */
  obstacle(): string | null {
    if (!this.isSetAside || !this.files.existsNow(this.path + EVIDENCE)) return null
    return (
      'its state file was damaged, and it waits for its sync set. If no member knows that any more, ' +
      'make the server with the most data the primary, and send it QUORUM ACCEPT-LOSS'
    )
  }

  private refusal(): string {
    return (
      `The quorum state file ${this.path} is damaged, or from a later release. Remove it, and this ` +
      'server joins its sync set again as a new member.'
    )
  }

  /** One at a time. Calls `done` later: with null when the state is on disk, or with why it is not. */
  write(state: MemberState, done: (failure: string | null) => void): void {
    const { complete, overtaken, path } = this
    const line = this.lineOf(state)
    const mayGrow = complete?.path === path && !this.server.damage.unrepaired.has(path)
    let before = mayGrow && complete.size < FILE_BYTES_MAX ? complete : NO_BYTES
    const isWanted = (): boolean => this.overtaken === overtaken
    const end = (failure: string | null): void => {
      if (failure === null && isWanted())
        this.complete = { path, size: before.size + line.length, sum: crc32(line, before.sum) }
      done(isWanted() ? this.noted(failure) : 'the file was removed')
    }
    const replace = (): void => {
      before = NO_BYTES
      this.whole.save(end)
    }
    this.line = line
    this.complete = null
    if (before.size === 0) return replace()
    this.files.open(path, 'append', (error, file) => {
      // A file that takes no line may still be replaced, for example if it is missing.
      const appended: Done = failure => (failure === null || !isWanted() ? end(null) : replace())
      if (error !== null) appended(error)
      else if (isWanted()) append(file, line, failure => file.close(() => appended(failure)))
      else file.close(() => end(null))
    })
  }

  /** The last save of the process; it blocks. */
  writeNow(state: MemberState): void {
    this.overtaken++
    this.complete = null
    this.line = this.lineOf(state)
    this.noted(this.whole.saveNow())
  }

  /**
   * Blocks, because the data may be dropped next, which the file must not outlive.
   * @throws FileError
   */
  remove(): void {
    const { files } = this
    this.whole.cancel()
    this.overtaken++
    this.complete = null
    files.removeNow(this.path)
    files.syncDirectoryNow(files.directory())
    this.hasFailed = false
  }

  private noted(failure: string | null): string | null {
    const { path, server } = this
    if (failure !== null && !this.hasFailed) {
      server.logger.warning(`Quorum: can't write ${path}: ${failure}. This server does not count meanwhile.`)
    }
    this.hasFailed = failure !== null
    if (failure !== null) return failure
    this.isSetAside = false
    this.sumFile.noteSaves(this.saves)
    server.damage.mended(path)
    return null
  }

  /** For the scrub. `save` has the present state written. */
  kept(save: () => void): KeptFile[] {
    const { complete } = this
    return complete === null ? [] : [{ ...complete, isCurrent: () => this.complete === complete, mend: save }]
  }

  private lineOf(state: MemberState): Uint8Array {
    const { exists, saves } = this.sumFile
    this.saves = Math.max(this.saves, saves) + 1
    const rest = ` ${this.saves}${exists ? ' sealed' : ''}",${JSON.stringify(state).slice(1)}`
    return latin1Bytes(`{"format":"${sumOf(rest)}${rest}\n`)
  }
}

/** A crash may cut an appended line short, or leave zeros in it. Nobody has relied on that one. */
function lastLine(text: string): string {
  const lines = text.split('\n').filter(line => line !== '')
  const isTorn = lines.length > 1 && (!text.endsWith('\n') || lines.at(-1)!.includes('\0'))
  return lines.at(isTorn ? -2 : -1) ?? ''
}

function append(file: OpenFile, line: Uint8Array, done: Done): void {
  writeAll(file, line, error => (error === null ? file.sync('data', done) : done(error)))
}
