/**
 * The file with a member's state (`quorum-state-file`). A server that never had a sync set has none.
 *
 * An election waits for several saves in a row, so a save appends a line and takes one sync, where replacing
 * the file takes two. The last complete line counts. The file is replaced by one line at the first save of a
 * process, after a failure, when it has grown, and at an orderly shutdown; 0.3 can read only that form.
 */
import { latin1, latin1Bytes } from '../../shared/bytes/text.ts'
import { plainText } from '../../shared/config/edited-text.ts'
import { orMissing } from '../../shared/disk/attempt.ts'
import { SavedFile } from '../../shared/disk/saved-file.ts'
import type { Done, Files, OpenFile } from '../../shared/ports/files.ts'
import type { Server } from '../engine/server.ts'
import { count, flag, id, oneOf, optional, orNull, parsed, record, word } from '../peers/schema.ts'
import { Level, type MemberState } from './core/member-state.ts'
import { milestones, mode, syncSet } from './messages.ts'

const STATE = record({
  format: oneOf([1]),
  id,
  set: orNull(syncSet),
  rival: optional(syncSet),
  epoch: count,
  dataEpoch: count,
  replid: id,
  dataOffset: count,
  earlierData: optional(milestones),
  intact: flag,
  level: oneOf(Object.values(Level)),
  bootId: word,
  closedAt: count,
  directive: mode,
  configured: mode,
})

const FILE_BYTES_MAX = 64 * 1024

export class StateFile {
  private hasFailed = false
  private line: Uint8Array = new Uint8Array(0)
  /** The file that ends with our last line, and its size; null if there is none, or a save is under way. */
  private complete: { readonly path: string; readonly bytes: number } | null = null
  /** Counts the times that the file was changed behind the back of a save. */
  private overtaken = 0
  private readonly server: Pick<Server, 'logger' | 'store'>
  private readonly files: Files
  private readonly whole: SavedFile

  constructor(server: Pick<Server, 'logger' | 'store'>, files: Files) {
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
    const bytes = orMissing(() => this.files.readNow(this.path), null)
    if (bytes === null) return null
    return (
      parsed<MemberState>(lastLine(plainText(latin1(bytes))), STATE) ??
      `The quorum state file ${this.path} is damaged, or from a later release. Remove it, and this ` +
        'server joins its sync set again as a new member.'
    )
  }

  /** One at a time. Calls `done` later: with null when the state is on disk, or with why it is not. */
  write(state: MemberState, done: (failure: string | null) => void): void {
    const { complete, overtaken, path } = this
    const line = lineOf(state)
    const before = complete?.path === path && complete.bytes < FILE_BYTES_MAX ? complete.bytes : 0
    const isWanted = (): boolean => this.overtaken === overtaken
    const end = (failure: string | null): void => {
      if (failure === null && isWanted()) this.complete = { path, bytes: before + line.length }
      done(isWanted() ? this.noted(failure) : 'the file was removed')
    }
    this.line = line
    this.complete = null
    if (before === 0) return this.whole.save(end)
    this.files.open(path, 'append', (error, file) => {
      // A file that takes no line may still be replaced, for example if it is missing.
      const appended: Done = failure => (failure === null || !isWanted() ? end(null) : this.whole.save(end))
      if (error !== null) appended(error)
      else if (isWanted()) append(file, line, failure => file.close(() => appended(failure)))
      else file.close(() => end(null))
    })
  }

  /** The last save of the process; it blocks. */
  writeNow(state: MemberState): void {
    this.overtaken++
    this.line = lineOf(state)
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
    return failure
  }
}

function lineOf(state: MemberState): Uint8Array {
  return latin1Bytes(`${JSON.stringify(state)}\n`)
}

/** A crash may cut an appended line short, or leave zeros in it. Nobody has relied on that one. */
function lastLine(text: string): string {
  const lines = text.split('\n').filter(line => line !== '')
  const isTorn = lines.length > 1 && (!text.endsWith('\n') || lines.at(-1)!.includes('\0'))
  return lines.at(isTorn ? -2 : -1) ?? ''
}

function append(file: OpenFile, line: Uint8Array, done: Done, from = 0): void {
  file.write(line, from, line.length, (error, written) => {
    if (error !== null) done(error)
    else if (from + written < line.length) append(file, line, done, from + written)
    else file.sync('data', done)
  })
}
