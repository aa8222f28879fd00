/**
 * Loads the RDB file when the server starts. If it cannot be loaded the process ends, as in Redis: starting
 * empty and saving that would destroy the file. For damage, see `damaged-start.ts`.
 */

import { Crc64 } from '../../../shared/bytes/crc64.ts'
import { attempt, orMissing } from '../../../shared/disk/attempt.ts'
import { EVIDENCE, faultOfRead } from '../../../shared/disk/checked-text.ts'
import { FileError, type OpenFile } from '../../../shared/ports/files.ts'
import { CHANGED_FIELD } from '../../engine/since-promotion.ts'
import { SESSIONS_FIELD } from '../../log/session-table.ts'
import { noteWriter } from '../../persistence/file-dialect.ts'
import { NOT_REGULAR } from '../../persistence/files/append-files.ts'
import { RunningSum } from '../../persistence/files/running-sum.ts'
import { isInvalid, reportRdb } from '../../persistence/load-report.ts'
import { RdbLoader } from '../../persistence/rdb-loader.ts'
import type { StreamPlace } from '../../persistence/rdb-start.ts'
import { emptyData } from '../../persistence/replace-data.ts'
import { isDamage, RdbError } from '../../rdb/rdb-error.ts'
import { MAGIC_COMPRESSED } from '../../rdb/rdb-format.ts'
import type { Task } from '../../scheduler/task.ts'
import { Damaged, linesOf, reportDamage } from './damaged-start.ts'
import { type FileTaker, feedFile, openToRead } from './feed-file.ts'
import { removeKilledSaves } from './leftovers.ts'
import { Fatal, type LoadContext, secondsSince } from './load-context.ts'

/**
 * Loads `dbfilename`, if that file exists. Returns the position of its data in the replication history, or
 * null.
 * @throws Fatal
 */
export function* loadRdb(context: LoadContext): Task<StreamPlace | null> {
  removeKilledSaves(context.server, context.files)
  const { server, persistence, turns } = context
  const name = server.store.path('dbfilename')
  // Nothing keeps such a file up to date, so it would bring back values that were invalidated long ago.
  if (server.store.bool('cache-mode') && !persistence.savesByItself()) {
    if (context.files.existsNow(name)) server.logger.warning(`${name} is not loaded: a cache starts empty.`)
    return null
  }
  let partial: RdbLoader | null = null
  try {
    const file = yield* openFile(context, name)
    if (file === null) return null
    const load = { startedAt: turns.clock.wallMs(), totalBytes: file.infoNow().size, loadedBytes: 0 }
    persistence.load = load
    turns.begin()
    const loader = RdbLoader.ofFile(server, server.keyspace.databases, context.engine)
    const sums = new RunningSum()
    const taker: FileTaker = {
      get taken() {
        return loader.taken
      },
      push(bytes, off, len, sum) {
        sums.add(bytes.subarray(off, off + len))
        if (!loader.done) loader.push(bytes, off, len, sum)
      },
    }
    partial = loader
    yield* feedFile(context, file, taker, load)
    loader.finish()
    persistence.saver.file.is(name, sums)
    const unkept = loader.skipped.count > 0 ? persistence.keepSkipped(name) : null
    if (unkept !== null) throw fatal(unkept)
    persistence.loaded(loader)
    server.metadata.replace(loader.metadata)
    server.sessionTable.replace(loader.auxiliary.get(SESSIONS_FIELD))
    server.sincePromotion.replace(loader.auxiliary.get(CHANGED_FIELD))
    persistence.load = null
    persistence.startedFromSnapshot = true
    server.logger.notice(`DB loaded from disk: ${secondsSince(context, load.startedAt)} seconds`)
    noteWriter(server, loader.auxiliary)
    const diverged = loader.auxiliary.get('repl-diverged')
    if (diverged !== undefined) server.divergence.restore(diverged)
    return loader.place()
  } catch (error) {
    if (!(error instanceof FileError || error instanceof RdbError)) throw error
    partial?.discard()
    reportDamage(context, yield* explain(context, name, error))
    withhold(context, context.files.resolve(name))
    return null
  }
}

/** @throws Fatal unless the file is damaged */
function* explain(context: LoadContext, name: string, error: FileError | RdbError): Task<Damaged> {
  const advice = 'Put back a copy of the file; or move it away, to start without its data.'
  if (error instanceof FileError) {
    const what = faultOfRead(error)
    if (what === null) throw fatal(error.message)
    return new Damaged(name, what, [advice, fatal(error.message).message])
  }
  const lines = linesOf(log => reportRdb(log, `The RDB file ${name}`, error))
  if (isInvalid(error)) lines.push(fatal('Invalid argument').message)
  if (isDamage(error) || (yield* failsChecksum(context, name)))
    return new Damaged(name, error.message, [advice, ...lines])
  for (const line of lines) context.server.logger.warning(line)
  throw new Fatal(null)
}

/** A flipped bit may look like a later version or a module's type. A file and its CRC64 have the CRC64 0. */
function* failsChecksum(context: LoadContext, name: string): Task<boolean> {
  const file = yield* openToRead(context, name)
  if (file instanceof FileError) return false
  const stated = Buffer.alloc(8)
  const crc = new Crc64()
  file.readNow(stated, 0)
  const hasCrc = !stated.toString('latin1').startsWith(MAGIC_COMPRESSED)
  file.readNow(stated, Math.max(0, file.infoNow().size - stated.length))
  const progress = { startedAt: 0, totalBytes: 0, loadedBytes: 0 }
  yield* feedFile(
    context,
    file,
    { taken: 0, push: (bytes, off, len) => crc.update(bytes, off, len) },
    progress,
  )
  return hasCrc && stated.some(byte => byte !== 0) && crc.value() !== 0n
}

function withhold({ files, persistence, server, turns }: LoadContext, path: string): void {
  turns.begin()
  emptyData(server)
  persistence.load = null
  server.divergence.withhold(() => {
    attempt(() => files.renameNow(path, path + EVIDENCE))
    server.damage.mended(path)
  })
}

/** Null when there is no such file. */
function* openFile(context: LoadContext, name: string): Task<OpenFile | null> {
  const { files } = context
  if (!files.existsNow(name)) return null
  const info = orMissing(() => files.infoNow(name), null)
  // For example a link to a disk that is not mounted. The next save would replace it by a file.
  if (info === null) throw fatal(`${name} is a link to a file that is not there`)
  // Opening a pipe would wait until another process writes to it.
  if (!info.isFile) throw fatal(NOT_REGULAR)
  const file = yield* openToRead(context, name)
  if (file instanceof FileError) throw file
  return file
}

function fatal(reason: string): Fatal {
  return new Fatal(`Fatal error loading the DB: ${reason}. Exiting.`)
}
