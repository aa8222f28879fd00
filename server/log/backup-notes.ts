/**
 * The control records of backups (docs/internals/backups.md). A note changes no data:
 *
 *   PING "holdfast-backup mark time timeline archiver quorum|async archived snapshot-time folder [site]"
 *   PING "holdfast-backup flush time offset db keys"
 *   PING "holdfast-backup restore time offset source-time id begin|end"
 *   PING "holdfast-backup miss words"   a command that found no key to remove from (server/backup/misses.ts)
 *
 * A reader ignores other notes, and further words.
 */
import { latin1 } from '../../shared/bytes/text.ts'
import type { Args } from '../../shared/resp/args.ts'
import { controlBody, controlRecord, packWords, unpackWords, type Word } from './control-records.ts'

const MISS = 'miss '
const TEXT_MAX = 240
const MARK = /^mark (\d{1,15}) (\w{16}) (\w{8}) (quorum|async) (\d{1,16}) (\d{1,15})(?: (main\.[0-9a-f]{8}))?/
/** Follows the folder. */
const SITE = / main\.\w{8} ([\w.-]+)/
const FLUSH = /^flush (\d{1,15}) (\d{1,16}) (-1|\d{1,10}) (\d{1,15})/
const RESTORE = /^restore (\d{1,15}) (\d{1,16}) (\d{1,15}) (\w{8}) (begin|end)/

/** How far a shard can be restored. */
export interface Progress {
  /** The store has the log from a snapshot up to the mark that ends here. */
  readonly offset: number
  readonly snapshotMs: number
}

/** A moment that can be restored. It stands between transactions. */
export interface Mark {
  readonly kind: 'mark'
  /** By the primary's wall clock. */
  readonly timeMs: number
  /** Names one server's time as the primary; with an offset, it names one state of the data. */
  readonly timeline: string
  /** The server that is to archive, by the beginning of its run ID. */
  readonly archiver: string
  /** Whether it counts only when it is committed. */
  readonly needsQuorum: boolean
  readonly progress: Progress | null
  /** The deployment's in the store. A cluster takes only its suffix. */
  readonly folder: string
  /** With two sites, the ID of the deployment that has logged it. */
  readonly site?: string | undefined
}

export interface Flush {
  readonly kind: 'flush'
  readonly timeMs: number
  /** Before the command, or the transaction that has it. */
  readonly offset: number
  /** -1 for FLUSHALL. */
  readonly db: number
  readonly keys: number
}

/** `holdfast restore` begins or has ended. Its time and offset are those of a mark just before it. */
export interface Restore {
  readonly kind: 'restore'
  readonly timeMs: number
  readonly offset: number
  /** The moment that is restored; 0 for a file. */
  readonly sourceMs: number
  /** The same on all shards, and for all tries of an interrupted restore. */
  readonly id: string
  readonly isEnd: boolean
}

export type Note = Mark | Flush | Restore

function wordsOf(note: Note): (string | number)[] {
  if (note.kind === 'flush') return [note.offset, note.db, note.keys]
  if (note.kind === 'restore') return [note.offset, note.sourceMs, note.id, note.isEnd ? 'end' : 'begin']
  const { timeline, archiver, needsQuorum, progress } = note
  return [
    timeline,
    archiver,
    needsQuorum ? 'quorum' : 'async',
    progress?.offset ?? 0,
    progress?.snapshotMs ?? 0,
    note.folder,
    ...(note.site === undefined ? [] : [note.site]),
  ]
}

export function recordOfNote(note: Note): Word[] {
  return controlRecord('backup', `${note.kind} ${note.timeMs} ${wordsOf(note).join(' ')}`)
}

export function recordOfMiss(command: readonly Word[]): Word[] {
  return controlRecord('backup', MISS, packWords(command))
}

/** This and the next are for a control record of the kind `backup`. */
export function readMiss(args: Args): Args | null {
  const body = controlBody(args, 'backup')
  return latin1(body.subarray(0, MISS.length)) === MISS ? unpackWords(body.subarray(MISS.length)) : null
}

export function readNote(args: Args): Note | null {
  const body = controlBody(args, 'backup')
  const text = latin1(body, 0, Math.min(body.length, TEXT_MAX))
  const flush = FLUSH.exec(text)?.map(Number)
  if (flush) return { kind: 'flush', timeMs: flush[1]!, offset: flush[2]!, db: flush[3]!, keys: flush[4]! }
  const restore = RESTORE.exec(text)
  if (restore) {
    const [timeMs, offset, sourceMs] = restore.slice(1).map(Number) as [number, number, number]
    return { kind: 'restore', timeMs, offset, sourceMs, id: restore[4]!, isEnd: restore[5] === 'end' }
  }
  const [, time, timeline, archiver, mode, offset, snapshot, folder = 'main'] = MARK.exec(text) ?? []
  if (timeline === undefined || archiver === undefined) return null
  const progress = offset === '0' ? null : { offset: Number(offset), snapshotMs: Number(snapshot) }
  return {
    kind: 'mark',
    timeMs: Number(time),
    timeline,
    archiver,
    needsQuorum: mode === 'quorum',
    progress,
    folder,
    site: SITE.exec(text)?.[1],
  }
}
