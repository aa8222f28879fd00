/**
 * Lines in the append only file that the log does not contain: timestamps (`aof-timestamp-enabled`), a line
 * `#TS:` and seconds since 1970 before the first command of each second; the primary that the data comes
 * from, its history and offset (`place-line.ts`). Each belongs to a log offset
 * and is kept as long as the log's bytes there may have to be written again. Commands that a script meant
 * only for the file, or only for replicas, are handled in the same way; a line with the offset follows them.
 */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Branch } from '../../log/ancestry.ts'
import { historyLine, offsetLine, originLine } from './place-line.ts'

interface Annotation {
  /** Log offset of the command that follows it. */
  readonly at: number
  readonly line: Uint8Array
  /** The offset where the file continues, if it leaves out a part of the log. */
  readonly end?: number
}

/** The line for a time in ms. */
export function annotation(now: number): string {
  return `#TS:${Math.floor(now / 1000)}\r\n`
}

/** The time in a line that begins with `#`, in seconds since 1970; 0 for any other line. */
export function writtenAt(line: Args): number {
  return Number(/^#TS:(\d{1,15})$/.exec(line.text(0))?.[1] ?? 0)
}

export class Annotations {
  /** In order; those from index `next` on are not written yet. */
  private readonly list: Annotation[]
  private next: number
  /** The differences in transactions that the writer has not seen yet. */
  private readonly coming: { at: number; end: number; commands: Uint8Array[] }[] = []
  /** How many earlier ones were dropped. */
  private dropped: number
  /** The last second that has a line. */
  private second: number
  /** The primary named by the last such line. */
  private origin: string | null
  private hasOffset: boolean
  private branches: readonly Branch[] | null = null

  constructor() {
    this.list = []
    this.next = 0
    this.dropped = 0
    this.second = -1
    this.origin = null
    this.hasOffset = false
  }

  /**
   * Adds a line for the command at log offset `at`, logged at `now` ms, unless its second already has one.
   */
  add(at: number, now: number): void {
    const second = Math.floor(now / 1000)
    if (second <= this.second) return
    this.second = second
    this.list.push({ at, line: latin1Bytes(annotation(now)) })
  }

  /** The log from offset `at` on comes from the primary at `address`; null: from none. */
  comesFrom(at: number, address: string | null): void {
    if (address === this.origin) return
    this.origin = address
    this.list.push({ at, line: originLine(address) })
  }

  /** The log from offset `at` on belongs to these histories; null: to none that another server has. */
  belongsTo(at: number, branches: readonly Branch[] | null): void {
    if (branches === this.branches) return
    this.branches = branches
    this.list.push({ at, line: historyLine(at, branches ?? []) })
  }

  /** The log is replicated from offset `at` on: adds a line with that offset, once. */
  replicated(at: number): void {
    if (this.hasOffset) return
    this.hasOffset = true
    this.list.push({ at, line: offsetLine(at) })
  }

  /** See `CommandLog.differences`. */
  insert(at: number, commands: Uint8Array): void {
    this.omit(at, at)
    this.coming.at(-1)!.commands.push(Buffer.from(commands))
  }

  /** See `CommandLog.differences`. */
  omit(at: number, end: number): void {
    const last = this.coming.at(-1)
    if (last?.end === at) last.end = end
    else this.coming.push({ at, end, commands: [] })
  }

  /** Adds the differences before an offset; the other lines before them must have been added. */
  differBefore(offset: number): void {
    const { coming } = this
    let count = 0
    while (count < coming.length && coming[count]!.at < offset) count++
    if (count === 0) return
    for (const { at, end, commands } of coming.splice(0, count)) {
      this.list.push({ at, end, line: Buffer.concat([...commands, offsetLine(end)]) })
    }
  }

  /** Log offset of the first unwritten line; Infinity when there is none. */
  get at(): number {
    return this.list[this.next]?.at ?? Number.POSITIVE_INFINITY
  }

  /** Returns that line, which then counts as written. */
  take(): Annotation {
    return this.list[this.next++]!
  }

  /** The log before `offset` will never be written again: drops its lines. */
  drop(offset: number): void {
    let n = 0
    while (n < this.next && this.list[n]!.at < offset) n++
    if (n === 0) return
    this.list.splice(0, n)
    this.next -= n
    this.dropped += n
  }

  /** How many lines were written since the beginning. */
  get taken(): number {
    return this.dropped + this.next
  }

  /** All lines after the first `taken` must be written again. */
  rewind(taken: number): void {
    this.next = taken - this.dropped
  }
}
