/**
 * The log that a restart has kept from the store: the last second before a crash, and what precedes the first
 * mark afterwards. The append only file still has it. So an archiver that begins a history first archives
 * that log, and the new history joins the former one.
 */
import { latin1 } from '../../shared/bytes/text.ts'
import { withView } from '../../shared/bytes/view.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { Server } from '../engine/server.ts'
import { readNote } from '../log/backup-notes.ts'
import type { CommandLog } from '../log/command-log.ts'
import { controlKind, PREFIXES } from '../log/control-records.ts'
import { AofError } from '../persistence/aof/aof-error.ts'
import { AofReader, type EntryTaker } from '../persistence/aof/aof-reader.ts'
import type { Task } from '../scheduler/task.ts'
import { type Cut, cutSegment, type LogEvent, type SegmentMark } from './cut.ts'
import type { Lane } from './lane.ts'
import type { Segment } from './layout.ts'
import { bufferBytes } from './reach.ts'

/** No mark is longer. */
const MARK_BYTES = 320
/** So much is parsed in one turn. */
const PIECE_BYTES = 256 * 1024

/** The notes in the log that follows a segment. */
class Notes implements EntryTaker {
  /** Set by a flush without a note, as of a server whose backups were off. A gap must tell of that. */
  done = false
  readonly marks: SegmentMark[]
  readonly events: LogEvent[] = []
  private isFlushNoted = false

  constructor({ end, lastMs, timeline }: Segment) {
    this.marks = [{ offset: end, timeMs: lastMs, timeline }]
  }

  takeCommand(args: Args, end: number): void {
    const note = controlKind(args) === 'backup' ? readNote(args) : null
    if (note === null) this.done ||= !this.isFlushNoted && (args.is(0, 'FLUSHALL') || args.is(0, 'FLUSHDB'))
    else if (note.kind !== 'mark') this.events.push({ ...note, timeline: '' })
    else {
      // The times of one history always rise.
      this.done ||= note.timeMs <= this.marks.at(-1)!.timeMs
      this.marks.push({ ...note, offset: this.marks[0]!.offset + end })
      for (const event of this.events) event.timeline ||= note.timeline
    }
    if (note !== null) this.isFlushNoted = note.kind !== 'mark'
  }

  takeAnnotation(): void {}
}

/** The log between two offsets, from memory and from the append only file; null if a part is gone. */
function* readLog(log: CommandLog, lane: Lane, from: number, to: number): Task<Uint8Array | null> {
  const bytes = Buffer.allocUnsafeSlow(to - from)
  const split = Math.min(Math.max(from, log.start), to)
  if (split < to) log.copyTo(split, to - split, withView(bytes), split - from)
  const isRead = yield* lane.wait<boolean>(done =>
    log.onDisk.read(from, bytes.subarray(0, split - from), done),
  )
  return isRead ? bytes : null
}

/**
 * The segments that lead from the store's last one to the committed mark that ends at `until`. There are none
 * unless this server's log continues that segment.
 */
export function* backfill(server: Server, lane: Lane, last: Segment, until: number): Task<Iterable<Cut>> {
  const { end, lastMs, timeline } = last
  const from = Math.max(server.replicationLog.earliest, end - MARK_BYTES)
  const isInReach = from < end && end < until && until - end <= bufferBytes(server.store)
  if (!isInReach) return []
  const bytes = yield* readLog(server.replicationLog, lane, from, until)
  const endsInMark = new RegExp(`${PREFIXES.backup}mark ${lastMs} ${timeline} [ -~]*\r\n$`)
  if (bytes === null || !endsInMark.test(latin1(bytes, 0, end - from))) return []
  const notes = new Notes(last)
  const reader = new AofReader(notes)
  for (let at = end - from; at < bytes.length && !notes.done; at += PIECE_BYTES) {
    const piece = withView(bytes.subarray(at, at + PIECE_BYTES))
    try {
      reader.push(piece, piece.length)
    } catch (error) {
      if (error instanceof AofError) return []
      throw error
    }
    yield* lane.sleep(0)
  }
  return notes.done || notes.marks.at(-1)!.offset !== until ? [] : cutAll(notes, bytes.subarray(end - from))
}

function* cutAll({ marks, events }: Notes, log: Uint8Array): Generator<Cut> {
  const [first, until] = [marks[0]!.offset, marks.at(-1)!.offset]
  for (let start = first; start < until;) {
    const cut = cutSegment(marks, events, start, until, false)
    cut.log.set(log.subarray(start - first, cut.segment.end - first))
    start = cut.segment.end
    yield cut
  }
}
