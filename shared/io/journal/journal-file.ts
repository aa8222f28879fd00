/**
 * A copy of the journal on disk: a line for each change, `<checksum> <JSON>`. Damage costs only the lines
 * that it touches, which peers bring back. Nobody waits for a write, and at most one is under way.
 */
import { appendFileSync } from 'node:fs'
import { appendFile } from 'node:fs/promises'
import type { JournalEntry } from '../../journal/entry.ts'
import { fingerprint } from '../../journal/fingerprint.ts'
import type { Journal } from '../../journal/journal.ts'
import type { Log } from '../../ports/log.ts'
import { parsed } from '../../replication/schema.ts'
import { systemReason } from '../disk/config-files.ts'
import { readFileNow, writeFileLater } from '../disk/small-files.ts'
import type { SyncCount } from '../disk/sync-count.ts'

const PRIVATE = 0o600
/** The file is written anew when it has this many more lines than the journal has entries. */
const SPARE_LINES = 500
const RETRY_MS = 10_000

/** A line begins with its break, so that a torn one does not spoil the next. */
function linesOf(entries: readonly JournalEntry[]): string {
  return entries
    .map(entry => JSON.stringify(entry))
    .map(json => `\n${fingerprint(json)} ${json}`)
    .join('')
}

export class JournalFile {
  /** Whether an earlier process has left it. */
  readonly existed: boolean
  private readonly path: string
  private readonly journal: Journal
  private readonly log: Log
  private readonly syncs: SyncCount | undefined
  private unwritten: readonly JournalEntry[] = []
  /** Infinity if it must be written anew. */
  private lines: number
  private isWriting = false
  private hasFailed = false

  /** Reads it into the journal. */
  constructor(path: string, journal: Journal, log: Log, syncs?: SyncCount) {
    this.syncs = syncs
    this.path = path
    this.journal = journal
    this.log = log
    const bytes = readFileNow(path)
    const lines = Buffer.from(bytes ?? [])
      .toString()
      .split('\n')
      .filter(Boolean)
    const sound = lines.filter(line => line.startsWith(`${fingerprint(line.slice(17))} `))
    journal.merge(sound.map(line => parsed(line.slice(17), Boolean)))
    const damaged = lines.length - sound.length
    if (damaged > 0) log.warning(`Journal: left out ${damaged} damaged of ${lines.length} lines in ${path}.`)
    this.existed = bytes !== null
    this.lines = damaged > 0 ? Infinity : lines.length
    if (damaged > 0 || !this.existed) this.add([])
  }

  add(entries: readonly JournalEntry[]): void {
    this.lines += entries.length
    this.unwritten = [...this.unwritten, ...entries].filter(each => this.journal.get(each.id) === each)
    if (!this.isWriting) void this.write()
  }

  /** At the end of the process. */
  finish(): void {
    if (this.log.avoidsDisk) return
    try {
      if (this.unwritten.length > 0) appendFileSync(this.path, linesOf(this.unwritten), { mode: PRIVATE })
    } catch (error) {
      this.complain(error)
    }
  }

  private async write(): Promise<void> {
    const { journal, path } = this
    this.isWriting = true
    const synced = this.syncs?.until<void>(() => {})
    try {
      do {
        const batch = new Set(this.unwritten)
        if (this.lines > journal.entries.length + SPARE_LINES) {
          this.lines = journal.entries.length
          await writeFileLater(path, Buffer.from(linesOf(journal.entries)), { bits: PRIVATE })
        } else await appendFile(path, linesOf(this.unwritten), { mode: PRIVATE, flush: batch.size > 0 })
        this.unwritten = this.unwritten.filter(each => !batch.has(each))
      } while (this.unwritten.length > 0)
      this.isWriting = this.hasFailed = false
    } catch (error) {
      this.complain(error)
      this.lines = Infinity
      setTimeout(() => void this.write(), RETRY_MS).unref()
    }
    synced?.()
  }

  private complain(error: unknown): void {
    if (!this.hasFailed) this.log.warning(`Journal: cannot write ${this.path}: ${systemReason(error)}.`)
    this.hasFailed = true
  }
}
