/**
 * A copy of the journal on disk: a line for each change, `<checksum> <JSON>`. Damage costs only the lines
 * that it touches, which peers bring back. Nobody waits for a write, and at most one is under way.
 */

import { attempt, failureOf } from '../../disk/attempt.ts'
import { inOrder, replaceFileLater, type Step, writeAll } from '../../disk/background-file.ts'
import type { Done, OpenFile, OpenMode, Result } from '../../ports/files.ts'
import { FileError } from '../../ports/files.ts'
import { assumed, parsed } from '../../replication/schema.ts'
import type { JournalEntry } from '../entry.ts'
import { fingerprint } from '../fingerprint.ts'
import type { Journal } from '../journal.ts'
import type { JournalPorts } from './ports.ts'

const PRIVATE = { bits: 0o600 }
/** The file is written anew when it has this many more lines than the journal has entries. */
const SPARE_LINES = 500
const RETRY_MS = 10_000

/** A line begins with its break, so that a torn one does not spoil the next. */
function linesOf(entries: readonly JournalEntry[]): Buffer {
  const lines = entries.map(entry => JSON.stringify(entry)).map(json => `\n${fingerprint(json)} ${json}`)
  return Buffer.from(lines.join(''))
}

export class JournalFile {
  /** Whether an earlier process has left it. */
  readonly existed: boolean
  private readonly path: string
  private readonly journal: Journal
  private readonly ports: JournalPorts
  private unwritten: readonly JournalEntry[] = []
  /** Infinity if it must be written anew. */
  private lines: number
  private isWriting = false
  private hasFailed = false

  /** Reads it into the journal. */
  constructor(path: string, journal: Journal, ports: JournalPorts) {
    const { files, log } = ports
    this.path = path
    this.journal = journal
    this.ports = ports
    const read = attempt(() => files.readNow(path))
    const bytes = read instanceof FileError ? null : read
    // What is appended behind a bad sector could never be read.
    const isUnreadable = read instanceof FileError && read.code === 'EIO'
    if (isUnreadable) log.warning(`Journal: cannot read ${path}: ${read.message}. It is written anew.`)
    const lines = Buffer.from(bytes ?? [])
      .toString()
      .split('\n')
      .filter(Boolean)
    const sound = lines.filter(line => line.startsWith(`${fingerprint(line.slice(17))} `))
    journal.merge(sound.map(line => parsed(line.slice(17), assumed(Boolean))))
    const damaged = lines.length - sound.length
    if (damaged > 0) log.warning(`Journal: left out ${damaged} damaged of ${lines.length} lines in ${path}.`)
    this.existed = bytes !== null || isUnreadable
    this.lines = damaged > 0 || isUnreadable ? Infinity : lines.length
    if (damaged > 0 || bytes === null) this.add([])
  }

  add(entries: readonly JournalEntry[]): void {
    this.lines += entries.length
    this.unwritten = [...this.unwritten, ...entries].filter(each => this.journal.get(each.id) === each)
    if (!this.isWriting) this.write()
  }

  /** At the end of the process. */
  finish(): void {
    const { files, log } = this.ports
    if (log.avoidsDisk || this.unwritten.length === 0) return
    const bytes = linesOf(this.unwritten)
    const failure = failureOf(() => {
      const file = files.openNow(this.path, files.existsNow(this.path) ? 'append' : 'create-append', PRIVATE)
      for (let from = 0; from < bytes.length;) from += file.writeNow(bytes, from, bytes.length)
      file.closeNow()
    })
    if (failure !== null) this.complain(failure)
  }

  private write(): void {
    const { journal, path } = this
    const { files, random, timers } = this.ports
    const batch = new Set(this.unwritten)
    const done: Done = error => {
      if (error !== null) {
        this.complain(error.message)
        this.lines = Infinity
        return void timers.after(RETRY_MS, () => this.write())
      }
      this.unwritten = this.unwritten.filter(each => !batch.has(each))
      this.isWriting = this.hasFailed = false
      if (this.unwritten.length > 0) this.write()
    }
    this.isWriting = true
    if (this.lines <= journal.entries.length + SPARE_LINES) return this.append(linesOf(this.unwritten), done)
    this.lines = journal.entries.length
    // Servers may share a directory.
    replaceFileLater(
      files,
      `${path}.${random.below(2 ** 31)}.tmp`,
      path,
      linesOf(journal.entries),
      done,
      PRIVATE,
    )
  }

  private append(bytes: Buffer, done: Done, mode: OpenMode = 'append'): void {
    const opened: Result<OpenFile> = (error, file) => {
      if (error?.code === 'ENOENT' && mode === 'append') return this.append(bytes, done, 'create-append')
      if (error !== null) return done(error)
      const steps: Step[] = [then => writeAll(file, bytes, then), then => file.sync('all', then)]
      inOrder(bytes.length > 0 ? steps : [], failure => file.close(() => done(failure)))
    }
    this.ports.files.open(this.path, mode, opened, PRIVATE)
  }

  private complain(reason: string): void {
    if (!this.hasFailed) this.ports.log.warning(`Journal: cannot write ${this.path}: ${reason}.`)
    this.hasFailed = true
  }
}
