/**
 * The objects of a backup, in a folder for each shard. Their names say enough to plan a restore, so there is
 * no index that two servers could both write. Times are ms since 1970.
 *
 *   log/<hour>/<last time>-<first time>-<timeline>-<start>-<end>-<timeline at the start>-<first|next>
 *   snapshots/<time>-<timeline>-<offset>-<keys>-<bytes>-<upload>
 *   parts/<upload>/<number>
 *   flushes/<time>-<timeline>-<offset>-<db|all>-<keys>
 *   facts/<time>-<kind>-<value>
 *   restores/<time>-<timeline>-<offset>-<time of its source>-<id>-<begin|end>
 */
import type { Flush, Restore } from '../log/backup-notes.ts'
import type { Listed } from './store.ts'

/**
 * The name of the only shard outside cluster mode. Up to 0.3.0, all such deployments use it as their folder.
 */
export const UNSHARDED = 'main'
export const HOUR_MS = 3_600_000
/**
 * The time between two marks while there are no writes. Each of them is uploaded, so that a restore can tell
 * a quiet shard from one whose archiver has failed.
 */
export const IDLE_MARK_MS = 12_000
/** For this long after its last mark, a shard may just have had no writes. */
export const QUIET_MS: number = IDLE_MARK_MS + 3000

export function isShardFolder(name: string): boolean {
  return /^(main|[0-9a-f]{40})(\.[0-9a-f]{8})?$/.test(name)
}

/** The name of a folder without its suffix: `UNSHARDED`, or in a cluster the shard's ID. */
export function shardOf(folder: string): string {
  return folder.split('.')[0]!
}

/** A dot and a random word, which tell the folders of one shard apart; or ''. */
export function suffixOf(folder: string): string {
  return folder.slice(shardOf(folder).length)
}

export function isUnsharded(folder: string): boolean {
  return shardOf(folder) === UNSHARDED
}

/** The log from one mark to a later one. All marks after its start are of one timeline and one hour. */
export interface Segment {
  readonly firstMs: number
  readonly lastMs: number
  readonly timeline: string
  readonly start: number
  readonly end: number
  /** The timeline of the mark at `start`. */
  readonly parent: string
  /** Archiving began here, so the lack of an earlier segment is no damage. */
  readonly isFirst: boolean
}

/** Its time and timeline are those of the first mark after its offset. */
export interface StoredSnapshot {
  readonly timeMs: number
  readonly timeline: string
  readonly offset: number
  readonly keys: number
  /** Of its RDB file. */
  readonly bytes: number
  /** The folder of that file's parts: a time, a dot and a random word. */
  readonly upload: string
}

/** The content of a snapshot's object, in JSON. It is written after the parts. */
export interface SnapshotContent {
  readonly parts: number
  /** What is needed to run the log that follows: its selected database, and the server's configuration. */
  readonly db: number
  readonly databases: number
  readonly renamed: readonly (readonly string[])[]
}

/**
 * The number of databases that the log after a snapshot may use. It is never below the default, because the
 * cluster nodes of earlier releases have one database, and their log must go on after an upgrade.
 */
export function databasesAfter({ databases }: SnapshotContent): number {
  return Math.max(16, databases)
}

export function contentOf(object: Uint8Array): SnapshotContent {
  return JSON.parse(Buffer.from(object).toString())
}

export interface StoredFlush extends Omit<Flush, 'kind'> {
  readonly timeline: string
}

interface RestoreNote extends Omit<Restore, 'kind'> {
  readonly timeline: string
}

/** A restore, by the note of its beginning. The flush that it makes is not listed among the flushes. */
export interface StoredRestore extends Omit<RestoreNote, 'isEnd'> {
  /** When the restore ended, in this attempt or in a repetition; null if it has not. */
  readonly endMs: number | null
}

/** A segment's content is a line of JSON with the time and the end of each mark, and then the log. */
export type SegmentIndex = readonly (readonly [timeMs: number, offset: number])[]

export function hourOf(timeMs: number): number {
  return timeMs - (timeMs % HOUR_MS)
}

/** The time with which every name but that of a part begins; NaN for a name that is not ours. */
export function timeIn(name: string): number {
  return Number(/^\d{1,15}(?=$|[-.]\w{8})/.exec(name)?.[0])
}

export function segmentName({ firstMs, lastMs, timeline, start, end, parent, isFirst }: Segment): string {
  const words = [lastMs, firstMs, timeline, start, end, parent, isFirst ? 'first' : 'next']
  return `log/${hourOf(lastMs)}/${words.join('-')}`
}

export function snapshotName({ timeMs, timeline, offset, keys, bytes, upload }: StoredSnapshot): string {
  return `snapshots/${[timeMs, timeline, offset, keys, bytes, upload].join('-')}`
}

export function partName(upload: string, index: number): string {
  return `parts/${upload}/${index}`
}

export function flushName({ timeMs, timeline, offset, db, keys }: StoredFlush): string {
  return `flushes/${[timeMs, timeline, offset, db < 0 ? 'all' : db, keys].join('-')}`
}

export function restoreName({ timeMs, timeline, offset, sourceMs, id, isEnd }: RestoreNote): string {
  return `restores/${[timeMs, timeline, offset, sourceMs, id, isEnd ? 'end' : 'begin'].join('-')}`
}

/** Splits the names that match `form` into their words, and sorts them by their times. */
function wordsIn(listed: readonly Listed[], form: RegExp): string[][] {
  const found = listed.filter(({ name }) => form.test(name)).map(({ name }) => name.split('-'))
  return found.sort((a, b) => Number(a[0]) - Number(b[0]))
}

export function segmentsIn(listed: readonly Listed[]): Segment[] {
  return wordsIn(listed, /^\d+-\d+-\w{16}-\d+-\d+-\w{16}-(first|next)$/).map(words => ({
    lastMs: Number(words[0]),
    firstMs: Number(words[1]),
    timeline: words[2]!,
    start: Number(words[3]),
    end: Number(words[4]),
    parent: words[5]!,
    isFirst: words[6] === 'first',
  }))
}

export function snapshotsIn(listed: readonly Listed[]): StoredSnapshot[] {
  return wordsIn(listed, /^\d+-\w{16}-\d+-\d+-\d+-\d+\.\w{8}$/).map(words => ({
    timeMs: Number(words[0]),
    timeline: words[1]!,
    offset: Number(words[2]),
    keys: Number(words[3]),
    bytes: Number(words[4]),
    upload: words[5]!,
  }))
}

export function flushesIn(listed: readonly Listed[]): StoredFlush[] {
  return wordsIn(listed, /^\d+-\w{16}-\d+-(all|\d+)-\d+$/).map(words => ({
    timeMs: Number(words[0]),
    timeline: words[1]!,
    offset: Number(words[2]),
    db: words[3] === 'all' ? -1 : Number(words[3]),
    keys: Number(words[4]),
  }))
}

export function restoresIn(listed: readonly Listed[]): StoredRestore[] {
  const all = wordsIn(listed, /^\d+-\w{16}-\d+-\d+-\w{8}-(begin|end)$/)
  const ends = new Map(all.filter(words => words[5] === 'end').map(words => [words[4], Number(words[0])]))
  return all
    .filter(words => words[5] === 'begin')
    .map(words => ({
      timeMs: Number(words[0]),
      timeline: words[1]!,
      offset: Number(words[2]),
      sourceMs: Number(words[3]),
      id: words[4]!,
      endMs: ends.get(words[4]) ?? null,
    }))
}
