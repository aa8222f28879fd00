/**
 * Loads the RDB file when the server starts. If it cannot be loaded the process ends, as in Redis: starting
 * empty and saving that would destroy the file.
 */

import { orMissing } from '../../../shared/disk/attempt.ts'
import { FileError, type OpenFile } from '../../../shared/ports/files.ts'
import { SESSIONS_FIELD } from '../../log/session-table.ts'
import { noteWriter } from '../../persistence/file-dialect.ts'
import { NOT_REGULAR } from '../../persistence/files/append-files.ts'
import { isInvalid, reportRdb } from '../../persistence/load-report.ts'
import { RdbLoader } from '../../persistence/rdb-loader.ts'
import type { StreamPlace } from '../../persistence/rdb-start.ts'
import { RdbError } from '../../rdb/rdb-error.ts'
import type { Task } from '../../scheduler/task.ts'
import { feedFile, openToRead } from './feed-file.ts'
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
  try {
    const file = yield* openFile(context, name)
    if (file === null) return null
    const load = { startedAt: turns.clock.wallMs(), totalBytes: file.infoNow().size, loadedBytes: 0 }
    persistence.load = load
    turns.begin()
    const loader = RdbLoader.ofFile(server)
    yield* feedFile(context, file, loader, load)
    loader.finish()
    const unkept = loader.skipped.count > 0 ? persistence.keepSkipped(name) : null
    if (unkept !== null) throw fatal(unkept)
    persistence.loaded(loader)
    server.metadata.replace(loader.metadata)
    server.sessionTable.replace(loader.auxiliary.get(SESSIONS_FIELD))
    persistence.load = null
    persistence.startedFromSnapshot = true
    server.logger.notice(`DB loaded from disk: ${secondsSince(context, load.startedAt)} seconds`)
    noteWriter(server, loader.auxiliary)
    const diverged = loader.auxiliary.get('repl-diverged')
    if (diverged !== undefined) server.divergence.restore(diverged)
    return loader.place()
  } catch (error) {
    if (error instanceof FileError) throw fatal(error.message)
    if (!(error instanceof RdbError)) throw error
    reportRdb(server.logger, `The RDB file ${name}`, error)
    throw isInvalid(error) ? fatal('Invalid argument') : new Fatal(null)
  }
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
