/**
 * The common part of all snapshots, whether for a file, the base of an append only file or a full sync. First
 * come the stream's header and auxiliary fields, as Redis writes them; then the walk begins, and the pause
 * for that is measured: it is what Redis reports as fork time. The walk then continues slice by slice.
 */

import { COMMON_VERSION } from '../../shared/command/version.ts'
import { fieldOf, METADATA_FIELD } from '../engine/metadata/format.ts'
import type { Server } from '../engine/server.ts'
import { CHANGED_FIELD } from '../engine/since-promotion.ts'
import { Snapshot } from '../keyspace/snapshot/snapshot.ts'
import type { SnapshotWorker } from '../keyspace/snapshot/snapshot-worker.ts'
import { SESSIONS_FIELD } from '../log/session-table.ts'
import { KeyDelay } from '../rdb/key-delay.ts'
import type { ImageForm } from '../rdb/write/image.ts'
import { type RdbSink, RdbWriter, type RdbWriterOptions } from '../rdb/write/rdb-writer.ts'
import { fileDialect, KEPT_DIALECT, KEPT_EDGES, keepsValkeyDialect, WHOLE_DATABASES } from './file-dialect.ts'
import { REDIS_PATHS } from './path-rules.ts'

/** Longer strings are not compressed, in bytes: compressing one must not take longer than a slice. */
const LZF_MAX = 64 * 1024

/** The position of the data in its replication history, for a server that loads it and wants to continue. */
export interface StreamPlace {
  /** Database selected in the replication stream. */
  readonly db: number
  /** Replication ID and offset. */
  readonly id: string
  readonly offset: number
  /**
   * Address of the primary that a replica has the data from, as LineageGuard writes it; null when the guard
   * does not apply.
   */
  readonly origin?: string | null
}

export function rdbOptions(server: Server, dialect = fileDialect(server)): RdbWriterOptions {
  const { store } = server
  return {
    dialect,
    compression: store.bool('rdbcompression'),
    checksum: store.bool('rdbchecksum'),
    lzfMaxLength: LZF_MAX,
  }
}

/**
 * Writes the beginning of a stream, including its auxiliary fields. `place` is null when there is no history.
 * `byWorker`: the bytes go to a worker, which computes the checksum and writes the end.
 */
export function openRdb(
  server: Server,
  sink: RdbSink,
  place: StreamPlace | null,
  { aofBase = false, byWorker = false, dialect = fileDialect(server) } = {},
): RdbWriter {
  const { keyspace } = server
  const writer = new RdbWriter(sink, { ...rdbOptions(server, dialect), ...(byWorker && { checksum: false }) })
  writer.header()
  writer.aux('redis-ver', COMMON_VERSION)
  writer.aux('redis-bits', '64')
  writer.aux('ctime', String(Math.floor(keyspace.state.now / 1000)))
  writer.aux('used-mem', String(server.usedMemory()))
  if (place !== null) {
    writer.aux('repl-stream-db', String(place.db))
    writer.aux('repl-id', place.id)
    writer.aux('repl-offset', String(place.offset))
    // Redis ignores fields that it does not know.
    if (place.origin) writer.aux('repl-origin', place.origin)
  }
  // An append only file says this at its end.
  if (server.divergence.command !== null && !aofBase) writer.aux('repl-diverged', server.divergence.command)
  if (keepsValkeyDialect(server)) writer.aux(KEPT_DIALECT.name, KEPT_DIALECT.value)
  if (server.startedOnWideFiles) writer.aux(KEPT_EDGES.name, KEPT_EDGES.value)
  if (server.inCluster) writer.aux(WHOLE_DATABASES.name, WHOLE_DATABASES.value)
  writer.aux(REDIS_PATHS.name, REDIS_PATHS.value)
  writer.aux('aof-base', aofBase ? '1' : '0')
  // The next part says it too, but a loss of power may leave that one empty.
  const log = server.replicationLog
  if (aofBase && log.replicated) writer.aux('aof-offset', String(log.end))
  for (const entry of server.metadata.all()) writer.aux(METADATA_FIELD, fieldOf(entry))
  const sessions = server.sessionTable.snapshot()
  if (sessions !== null) writer.aux(SESSIONS_FIELD, sessions)
  const changed = server.sincePromotion.snapshot()
  if (changed !== null) writer.aux(CHANGED_FIELD, changed)
  for (const code of server.scripts.functions().codes()) writer.functionLibrary(code)
  return writer
}

/** Begins the walk that writes the current data. */
export function beginSnapshot(
  server: Server,
  form: ImageForm,
  worker: SnapshotWorker | null = null,
): Snapshot {
  const { keyspace, logger, parts, settings, stats, store } = server
  const before = parts.clock.monotonicUs()
  const snapshot = new Snapshot(keyspace, form, settings.maxmemoryPolicy, worker)
  const usec = Math.round(parts.clock.monotonicUs() - before)
  // Like a child process in Redis, it keeps the value that was set when it began.
  const delay = store.number('rdb-key-save-delay')
  if (delay !== 0) snapshot.delay = new KeyDelay(delay)
  snapshot.graphs = parts.graphs.save()
  stats.latestForkUsec = usec
  stats.totalForks++
  parts.observe.snapshotStart(usec / 1e6)
  server.latency.add('fork', usec / 1000, keyspace.state.now)
  logger.notice(`Snapshot of ${snapshot.keys} keys started in ${usec} microseconds, without fork`)
  return snapshot
}

/**
 * Continues the walk for a slice, as long as the receiver has room. Returns `more` when there is more to do
 * at once, `full` when it must wait for room or for a delay, or `done`.
 */
export function walkSlice(
  server: Server,
  snapshot: Snapshot,
  hasRoom: () => boolean,
  budgetUs: number,
): 'more' | 'full' | 'done' {
  const { clock } = server.parts
  const until = clock.monotonicUs() + budgetUs
  const { delay } = snapshot
  if (delay !== null && delay.left(clock.monotonicUs()) > 0) return 'full'
  while (hasRoom()) {
    const { written } = snapshot
    const more = snapshot.step()
    const now = clock.monotonicUs()
    if (delay !== null) {
      delay.add(snapshot.written - written, now)
      if (delay.left(now) > 0) return 'full'
    }
    if (!more) return 'done'
    if (now >= until) return 'more'
  }
  return 'full'
}
