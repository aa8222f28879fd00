/**
 * What the parts of an append only file tell about the log while they are loaded: which history their
 * commands belong to, and where in the files its bytes are.
 */
import type { Args } from '../../../shared/resp/args.ts'
import { type Branch, commonEnd } from '../../log/ancestry.ts'
import { addRun, type Extent, type LogPart } from '../../log/extents.ts'
import { readHistory, readOffset } from './place-line.ts'

/** The size of the SELECT with which the writer begins, at most. */
const HEADER_MAX = 32

/** The history of a leader, and the least offset at which ours may be cut. */
export interface LeadingHistory {
  readonly branches: readonly Branch[]
  readonly least: number
}

export class LoadedLog {
  /** By the last line that names them; none if the commands after it are not the log's. */
  branches: readonly Branch[] = []
  /** The offset in that line. */
  namedAt = 0
  /** The database that is selected in the stream. */
  db = 0
  readonly extents: Extent[] = []
  /** The offset of the first command that the leader does not have. */
  cutAt: number = Number.POSITIVE_INFINITY
  /** An earlier part is missing, cut short, or from another time. */
  hasGap = false
  private leading: LeadingHistory | null = null
  private part: LogPart | null = null
  /** Where the commands since the last annotation begin; -1 until the part has named its history. */
  private runAt = -1
  /** Their length according to that annotation, or 0. */
  private framed = 0
  /** The data is not what the log gives, whatever later lines say. */
  differs = false
  /** The offset at the end of the parts before this one, if they say. */
  private continues: number | null = 0

  /** Without a part, no extents are noted. */
  enter(part: LogPart | null): void {
    this.part = part
    this.runAt = -1
    this.db = 0
    this.name([])
  }

  leave(offset: number | null): void {
    this.continues = offset
  }

  doubt(): void {
    this.differs = true
    this.name([])
  }

  follow(leading: LeadingHistory): void {
    this.leading = leading
    this.name(this.branches)
  }

  /** The line at `[at, end)` of the file, where the log's offset is `offset` by the lines before it. */
  annotation(line: Args, at: number, end: number, offset: number, inTransaction: boolean): void {
    const stated = readOffset(line) ?? offset
    if (this.runAt >= 0) {
      const isHeader = offset - stated === at - this.runAt && at - this.runAt <= HEADER_MAX
      // A script has used redis.set_repl, or the file was edited.
      this.differs ||= inTransaction || (stated !== offset && !isHeader)
      if (!isHeader) this.reach(at, offset)
      this.runAt = end
    }
    this.framed = 0
    const named = readHistory(line)
    if (named !== null && named.db !== null) this.hasGap ||= stated !== (this.continues ?? stated)
    if (this.differs || this.hasGap) return this.name([])
    if (named === null) return
    this.runAt = named.branches.length > 0 ? end : -1
    this.namedAt = stated
    this.db = named.db ?? this.db
    this.name(named.branches)
  }

  /** The same for a line of a frame; `length` is what the first line announces. */
  frameLine(at: number, end: number, offset: number, length = 0): void {
    if (this.runAt < 0) return
    this.reach(at, offset)
    this.runAt = end
    this.framed = length
  }

  /** The commands since the last annotation end at that position and offset. */
  reach(position: number, offset: number): void {
    const { extents, part, runAt } = this
    const length = position - runAt
    if (part === null || runAt < 0 || length <= 0) return
    addRun(extents, part, runAt, offset - length, length, length === this.framed)
  }

  private name(branches: readonly Branch[]): void {
    const { leading } = this
    const common = leading === null ? -1 : commonEnd(branches, leading.branches)
    this.branches = branches
    this.cutAt = leading !== null && common >= leading.least ? common : Number.POSITIVE_INFINITY
  }
}
