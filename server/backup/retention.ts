/**
 * Deletes what `backup-retention` and `backup-max-size` no longer ask for. A snapshot goes before its parts
 * and its log, so whatever an interruption leaves listed can still be restored.
 */
import type { Task } from '../node/scheduler/task.ts'
import type { Lane } from './lane.ts'
import {
  HOUR_MS,
  isShardFolder,
  type StoredSnapshot,
  snapshotName,
  snapshotsIn,
  timeIn,
  UNSHARDED,
} from './layout.ts'
import type { Listed } from './store.ts'

/** The least that a file takes on a disk. */
export const BLOCK_BYTES = 4096
/** Parts without a snapshot may be another primary's upload for this long. */
const UPLOAD_MAX_MS = 24 * HOUR_MS
/** The size never takes the last snapshot but one: it may be the last before a FLUSHALL. */
const SNAPSHOTS_MIN = 2

export interface Limits {
  readonly nowMs: number
  readonly retentionMs: number
  readonly intervalMs: number
  /** 0 for none. It takes no snapshot from `neededMs` on. */
  readonly bytesMax: number
  readonly neededMs: number
  /** With quorum writes no other server can be a primary, and archive beside us. */
  readonly isSole: boolean
}

/**
 * Returns whether the history is as long as the retention.
 * @throws StoreError
 */
export function* prune(lane: Lane, shard: string, limits: Limits): Task<boolean> {
  const { intervalMs, bytesMax, neededMs } = limits
  const snapshots = snapshotsIn(yield* lane.ask('list', `${shard}/snapshots/`))
  if (snapshots.length < SNAPSHOTS_MIN) return false
  // One step of the clock, or a start after a long stop, does not end the whole history.
  const cutoffMs = Math.min(limits.nowMs, snapshots.at(-2)!.timeMs + 2 * intervalMs) - limits.retentionMs
  // The last snapshot before the cutoff may be that of a server which was a primary for a moment. The one
  // that the real history needs there is at most an interval older.
  let first = Math.max(
    0,
    snapshots.findLastIndex(({ timeMs }) => timeMs <= cutoffMs - (limits.isSole ? 0 : intervalMs)),
  )
  if (bytesMax > 0) {
    const sizes = yield* sizesOf(lane, shard, snapshots)
    const kept = (): number => sizes.slice(first).reduce((sum, bytes) => sum + bytes)
    while (
      snapshots.length - first > SNAPSHOTS_MIN &&
      snapshots[first]!.timeMs < neededMs &&
      kept() > bytesMax
    )
      first++
  }
  const lastUploadMs = timeIn(snapshots.findLast(({ timeMs }) => timeMs <= limits.nowMs)?.upload ?? '')
  yield* removeBefore(
    lane,
    shard,
    snapshots,
    snapshots[first]!.timeMs,
    lastUploadMs - (limits.isSole ? HOUR_MS : UPLOAD_MAX_MS),
  )
  return snapshots[0]!.timeMs <= cutoffMs
}

/**
 * A shard that has left the cluster has no archiver, so those of the others delete its backups when all of
 * them are too old.
 * @throws StoreError
 */
export function* pruneFormerShards(lane: Lane, isMember: (shard: string) => boolean, limits: Limits): Task {
  const untilMs = limits.nowMs - limits.retentionMs
  for (const { name: shard } of yield* lane.ask('list', '')) {
    if (!isShardFolder(shard) || shard === UNSHARDED || isMember(shard)) continue
    const hours = yield* lane.ask('list', `${shard}/log/`)
    if (hours.some(({ name }) => timeIn(name) + HOUR_MS > untilMs)) continue
    const snapshots = snapshotsIn(yield* lane.ask('list', `${shard}/snapshots/`))
    yield* removeBefore(lane, shard, snapshots, untilMs, untilMs)
  }
}

/** The bytes of each snapshot, with the log up to the next. */
function* sizesOf(lane: Lane, shard: string, snapshots: readonly StoredSnapshot[]): Task<number[]> {
  const onDisk = ({ bytes }: Listed): number => Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES
  const sizes: number[] = []
  for (const { upload } of snapshots) {
    const parts = yield* lane.ask('list', `${shard}/parts/${upload}/`)
    sizes.push(parts.reduce((sum, part) => sum + onDisk(part), 0))
  }
  for (const hour of yield* lane.ask('list', `${shard}/log/`)) {
    for (const segment of yield* lane.ask('list', `${shard}/log/${hour.name}/`)) {
      const lastMs = timeIn(segment.name)
      const index = snapshots.findLastIndex(({ timeMs }) => timeMs <= lastMs)
      if (index >= 0) sizes[index]! += onDisk(segment)
    }
  }
  return sizes
}

function* removeBefore(
  lane: Lane,
  shard: string,
  snapshots: readonly StoredSnapshot[],
  untilMs: number,
  uploadsUntilMs: number,
): Task {
  const isOld = (name: string): boolean => timeIn(name) < untilMs
  for (const snapshot of snapshots)
    if (snapshot.timeMs < untilMs) yield* lane.ask('remove', `${shard}/${snapshotName(snapshot)}`)
  yield* removeIn(lane, `${shard}/flushes/`, isOld)
  for (const { name } of yield* lane.ask('list', `${shard}/parts/`)) {
    const owner = snapshots.find(({ upload }) => upload === name)
    const isUnused = owner === undefined ? timeIn(name) < uploadsUntilMs : owner.timeMs < untilMs
    if (isUnused) yield* removeIn(lane, `${shard}/parts/${name}/`, () => true)
  }
  for (const { name } of yield* lane.ask('list', `${shard}/log/`))
    if (isOld(name)) yield* removeIn(lane, `${shard}/log/${name}/`, isOld)
}

function* removeIn(lane: Lane, folder: string, goes: (name: string) => boolean): Task {
  for (const { name } of yield* lane.ask('list', folder))
    if (goes(name)) yield* lane.ask('remove', folder + name)
}
