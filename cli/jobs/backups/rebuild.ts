/** Makes one RDB stream of a whole deployment at a moment. It needs the memory of one shard at a time. */

import { UNSHARDED } from '../../../server/backup/layout.ts'
import { readClaim, type SlotState } from '../../../server/backup/slot-claim.ts'
import type { Entry } from '../../../server/engine/metadata/format.ts'
import type { Database } from '../../../server/keyspace/database.ts'
import type { RdbSink } from '../../../server/rdb/write/rdb-writer.ts'
import { SEARCH_KINDS } from '../../../server/search/stored.ts'
import { slotOfKey } from '../../../shared/bytes/key-slot.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { EVERYTHING, type KeyFilter, type Scope } from '../../core/files/key-filter.ts'
import { keyText } from '../../core/files/rdb-file.ts'
import { LATEST, timeText } from '../../core/flags/times.ts'
import { count } from '../../core/output/output.ts'
import { withProgress } from '../../core/output/progress.ts'
import { slotsText } from '../cluster/nodes.ts'
import { Arrivals } from './arrivals.ts'
import type { Takes } from './bypass.ts'
import { Deletions } from './deletions.ts'
import { dbsOf, momentBefore, type ShardFlush } from './flushes.ts'
import { type Moment, outsideHistory } from './moment.ts'
import { bytesOf, type Helpers, Replay } from './replay.ts'
import { beginRdb, writeFunctions, writeKeys } from './scratch-server.ts'
import type { Point, ShardHistory } from './shard-history.ts'
import { ShardPart, SlotMerge } from './slot-merge.ts'
import type { Source } from './source.ts'

/** The most by which the clocks of two primaries may differ. */
const SKEW_MS = 5000

interface Options {
  readonly sink: RdbSink
  readonly filter: KeyFilter | null
  /** Whether slots may be missing, or older than was asked. */
  readonly isPartial: boolean
  /** Whether keys need not be loaded (`bypass.ts`). The stream then has the latest version of RDB. */
  readonly mayBypass: boolean
  /** Whether an undo leaves out the keys that have been deleted since. */
  readonly merges?: boolean
  readonly turnsSince?: Source['turnsSince']
  readonly lag?: Source['lag']
  readonly quiet: boolean
}

export interface Rebuilt {
  readonly keys: number
  /** Whether it has no keys even without the filter. */
  readonly isEmpty: boolean
  readonly scope: Scope
  /** The points that were used, the latest first. */
  readonly points: readonly Point[]
  readonly metadata: readonly Entry[]
  /** Sentences. */
  readonly warnings: readonly string[]
  /** Why the result may be wrong, in clauses. Only `--partial` accepts that. */
  readonly lacks: readonly string[]
}

/** @throws Mistake or StoreError */
export async function rebuild(moment: Moment, options: Options): Promise<Rebuilt> {
  const point = moment.points[0]!
  if (point.history.shard !== UNSHARDED) return rebuildCluster(moment, options)
  const { sink, filter, mayBypass } = options
  let isEmpty = true
  const takes: Takes = (_, bytes, off, len) => {
    isEmpty = false
    return filter === null || filter(bytes, off, len)
  }
  const bypass = mayBypass ? { writer: beginRdb(sink), takes, keys: 0 } : undefined
  const [{ server }] = await load(point, LATEST, options, () => ({ bypass }))
  const writer = bypass?.writer ?? beginRdb(sink, server)
  writeFunctions(server, writer)
  const keys = writeKeys(server, writer, matcherOf(takes)) + (bypass?.keys ?? 0)
  writer.eof()
  const metadata = server.metadata.all()
  return { keys, isEmpty, points: [point], metadata, warnings: [], lacks: [], scope: EVERYTHING }
}

/**
 * Only the keys that these flushes have deleted. The latest comes first, and its value of a key counts.
 * @throws Mistake or StoreError
 */
export async function rebuildFlushed(flushes: readonly ShardFlush[], options: Options): Promise<Rebuilt> {
  const writer = beginRdb(options.sink)
  const slots = flushes[0]!.history.shard === UNSHARDED ? null : new Set<number>()
  const written = new Set<string>()
  const points: Point[] = []
  const deletions = new Map<ShardHistory, Deletions>()
  for (const { history, timeMs } of options.merges ? flushes.toReversed() : []) {
    if (deletions.has(history)) continue
    const turns = options.turnsSince?.(history, timeMs) ?? [{ history, sinceMs: timeMs, untilMs: LATEST }]
    deletions.set(history, await Deletions.since(turns, options.quiet))
  }
  const superseded = { keys: 0, first: '' }
  let metadata: Entry[] | undefined
  let keys = 0
  for (const [at, flush] of flushes.entries()) {
    const deleted = deletions.get(flush.history)
    const isDeleted = deleted?.after(flush)
    const isRepeat = flushes
      .slice(at + 1)
      .some(({ history, db }) => history === flush.history && db === flush.db)
    let claim: SlotState[] | null = null
    const takes: Takes = (db, bytes, off, len) => {
      if ((flush.db >= 0 && db !== flush.db) || options.filter?.(bytes, off, len) === false) return false
      const slot = claim === null ? -1 : slotOfKey(db, bytes, off, len)
      if (claim?.[slot] === 'foreign') return false
      if (isDeleted?.(db, bytes, off, len)) {
        if (superseded.keys++ === 0) superseded.first = keyText(bytes.subarray(off, off + len))
        return false
      }
      if (deleted && claim && (claim[slot] !== 'owned' || deleted.unowned.has(slot)))
        deleted.lack ??= `the slot ${slot} has moved`
      if (!isRepeat && written.size === 0) return true
      const name = `${db} ${latin1(bytes, off, len)}`
      if (written.has(name)) return false
      if (isRepeat) written.add(name)
      return true
    }
    const bypass = slots === null && !deleted?.hasMisses ? { writer, takes, keys: 0 } : undefined
    points.push(await flush.history.pointBefore(flush))
    const [{ engine, server }] = await load(points[at]!, LATEST, options, () => ({ bypass }))
    deleted?.repeatMisses(engine, flush)
    claim = slots && readClaim(server.metadata)
    // The flush of another database has left the slots of database 0 alone.
    for (const [slot, state] of claim?.entries() ?? [])
      if (flush.db <= 0 && (state === 'owned' || state === 'migrating')) slots!.add(slot)
    if (at === 0) writeFunctions(server, writer)
    metadata = withIndexesOf(server.metadata.all(), metadata ?? server.metadata.all())
    keys += writeKeys(server, writer, matcherOf(takes)) + (bypass?.keys ?? 0)
  }
  writer.eof()
  const warnings: string[] = []
  if (superseded.keys > 0)
    warnings.push(
      `Leaving out ${count(superseded.keys, 'key')} that clients have deleted or shortened since, ` +
        `such as ${superseded.first}. --match without --merge brings back the old values.`,
    )
  const causes = [...deletions.values()].map(({ lack }) => lack ?? (options.lag && 'archiving is behind'))
  const lacks = [...new Set(causes.filter(Boolean))].map(
    cause => `Not all deletions since the flush are known, because ${cause}, so deleted keys may come back`,
  )
  const dbs = dbsOf(flushes)
  return { keys, isEmpty: false, points, metadata: metadata!, warnings, lacks, scope: { dbs, slots } }
}

/**
 * What the backups lack of the moment before these flushes. A shard that has left the cluster has taken the
 * history on its disks along, and with it the record of its own flush.
 */
export async function lacksBefore(
  histories: readonly ShardHistory[],
  flushes: readonly ShardFlush[],
  quiet: boolean,
): Promise<readonly string[]> {
  const shards = new Set(histories.map(({ shard }) => shard))
  if (histories.every(({ peers }) => peers.isSubsetOf(shards))) return []
  const options = { sink() {}, filter: () => false, isPartial: true, mayBypass: false, quiet }
  return (await rebuild(await momentBefore(histories, flushes), options)).lacks
}

function matcherOf(takes: Takes): (db: Database) => boolean {
  return ({ index, records }) => takes(index, records.bytes, records.keyAt, records.keyLength)
}

async function load<H extends Helpers>(
  point: Point,
  startMs: number,
  { quiet }: Options,
  helpersOf: (replay: Replay) => H,
): Promise<[Replay, H]> {
  const { history, damage } = point
  if (damage !== null) throw damage
  const route = await history.routeTo(point, startMs)
  const replay = await Replay.open(history, route)
  const helpers = helpersOf(replay)
  let done = 0
  const progress = { label: `Loading the backup${history.ofShard}`, total: bytesOf(route), quiet }
  await withProgress(progress, advance => replay.run(helpers, bytes => advance((done += bytes))))
  return [replay, helpers]
}

/**
 * A flush at the URL, or in the log of 0.6.0, drops the indexes of all shards, so those that are flushed
 * later lack them at their points. Of two definitions with one name, that of `earlier` stays.
 */
function withIndexesOf(earlier: readonly Entry[], metadata: readonly Entry[]): Entry[] {
  const keyOf = ({ kind, name }: Entry): string => `${kind} ${name}`
  const definitions = earlier.filter(({ kind }) => SEARCH_KINDS.some(each => each === kind))
  return [...new Map([...metadata, ...definitions].map(entry => [keyOf(entry), entry])).values()]
}

/** Loads the shards again, to beyond their points, if the history of one begins after the horizon. */
async function addArrivals(merge: SlotMerge, points: readonly Point[], options: Options): Promise<void> {
  const beginningOf = async (point: Point): Promise<number> =>
    (await point.history.routeTo(point, merge.horizonMs)).snapshot!.timeMs
  const beginningMs = Math.max(...(await Promise.all(points.map(beginningOf))))
  if (beginningMs <= merge.horizonMs) return
  for (const { history, timeMs } of points) {
    try {
      const later = await history.pointAt(beginningMs + SKEW_MS)
      if (later === null || later.damage !== null || later.timeMs <= timeMs) continue
      // What has arrived during a gap is not in the log.
      if ((await beginningOf(later)) > timeMs) continue
      await load(later, timeMs, options, ({ server }) => ({ witness: new Arrivals(merge, server, timeMs) }))
    } catch (error) {
      // Damage after the moment does not fail its restore. Slots that stay missing are reported.
      if (!(error instanceof Mistake)) throw error
    }
  }
}

async function rebuildCluster({ askedMs, points: all, flush }: Moment, options: Options): Promise<Rebuilt> {
  const horizonMs =
    Math.min(...all.filter(({ isCurrent }) => isCurrent).map(({ timeMs }) => timeMs)) - SKEW_MS
  const merge = new SlotMerge(
    horizonMs,
    matcherOf((_, bytes, off, len) => options.filter?.(bytes, off, len) ?? true),
  )
  const points: Point[] = []
  const warnings: string[] = []
  const lacks: string[] = []
  const writer = beginRdb(options.sink)
  let metadata: Entry[] | undefined
  let keys = 0
  let isEmpty = true
  for (const point of all.filter(({ history }) => history.shard !== UNSHARDED)) {
    const missing = merge.missing.length
    if (!point.isCurrent && missing === 0) break
    if (point.damage !== null && options.isPartial) continue
    const partOf = ({ server }: Replay) => ({ witness: new ShardPart(merge, server, point.isCurrent) })
    const [{ server }, { witness: part }] = await load(point, horizonMs, options, partOf)
    if (metadata === undefined) writeFunctions(server, writer)
    metadata ??= server.metadata.all()
    if (flush !== null && point.isCurrent) metadata = withIndexesOf(server.metadata.all(), metadata)
    keys += part.write(writer, point.timeMs)
    if (!point.isCurrent && merge.missing.length === missing) continue
    points.push(point)
    isEmpty &&= server.keyspace.keys() === 0
    if (point.isCurrent) continue
    if (askedMs !== LATEST && !options.isPartial) throw outsideHistory(askedMs, point)
    lacks.push(`The keys${point.history.ofShard} are older: its history ends at ${timeText(point.timeMs)}`)
  }
  if (metadata === undefined) throw all[0]!.damage
  if (merge.unseen.length > 0) await addArrivals(merge, points, options)
  const { missing, moving, torn } = merge
  const lack = `No shard has a backup of the slots ${slotsText(missing)} at that moment`
  if (missing.length > 0 && !options.isPartial)
    throw new Mistake(`${lack}; choose another with --at, or go without them with --partial.`)
  if (missing.length > 0) lacks.push(lack)
  if (moving.length > 0)
    warnings.push(
      `The slots ${slotsText(moving)} were moving; their keys may be as of ${timeText(horizonMs)}.`,
    )
  if (torn.length > 0) lacks.push(`Keys that had left the slots ${slotsText(torn)} by then may be missing`)
  keys += merge.finish(writer)
  writer.eof()
  return { keys, isEmpty, points, metadata, warnings, lacks, scope: EVERYTHING }
}
