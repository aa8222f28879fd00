/** Writes the beginning and the end of an image file, in either form; see `ImageFile`. */

import { requestOf } from '../engine/metadata/format.ts'
import type { Server } from '../engine/server.ts'
import { LOGGED_BULK_MAX } from '../log/command-log.ts'
import { PREFIXES } from '../log/control-records.ts'
import { sumLine } from '../log/frame.ts'
import { mayLogEval } from '../log/renamed-commands.ts'
import type { Dialect } from '../rdb/dialect.ts'
import type { ImageSink } from '../rdb/write/image.ts'
import { rdbForm } from '../rdb/write/rdb-image.ts'
import type { RdbWriterOptions } from '../rdb/write/rdb-writer.ts'
import { annotation } from './aof/annotations.ts'
import { offsetLine } from './aof/place-line.ts'
import { commandForm } from './commands/command-image.ts'
import { CommandWriter } from './commands/command-writer.ts'
import type { Disk } from './disk.ts'
import { warnOfLacking } from './file-dialect.ts'
import { ImageFile, type OpenImage } from './image-file.ts'
import { openRdb, rdbOptions, type StreamPlace } from './rdb-start.ts'
import type { ImageOrder } from './worker-image.ts'

/** Writes the beginning of an image; `finish` of the result writes what follows the entries. */
type Opening = (sink: ImageSink) => OpenImage

/** An image in RDB; if a worker makes it, the worker writes what follows the entries. */
export function rdbImage(
  server: Server,
  { place, aofBase = false, dialect }: RdbPlace,
  byWorker = false,
): Opening {
  return sink => {
    if (dialect === undefined) warnOfLacking(server)
    const writer = openRdb(server, sink, place, { aofBase, byWorker, dialect })
    return {
      form: rdbForm(writer),
      get bytesWritten() {
        return writer.bytesWritten
      },
      finish: () => (byWorker ? writer.flush() : writer.eof()),
    }
  }
}

/** The final and the temporary name of a file. */
interface FileNames {
  readonly temporary: string
  readonly name: string
}

interface RdbPlace {
  /**
   * The position of the data in the replication history, or null when no replica could continue from there.
   */
  readonly place: StreamPlace | null
  readonly aofBase?: boolean
  /** By default that of our files. */
  readonly dialect?: Dialect
}

export interface FileEvents {
  /** Asks for slices. */
  readonly wake: () => void
  readonly ended: (error: string | null) => void
  /** False when no client is served before the file is complete: a worker would then be of no use. */
  readonly served?: boolean
}

/** From this many bytes of data on, a separate thread is worth its start of some 100 ms. */
const WORKER_MIN = 16 * 1024 * 1024

/** Begins an RDB file of the current data. */
export function beginRdbFile(
  server: Server,
  disk: Disk,
  names: FileNames,
  options: RdbPlace & FileEvents,
): ImageFile {
  const open = (byWorker: boolean): Opening => rdbImage(server, options, byWorker)
  return beginFile(server, disk, names, options, rdbOptions(server, options.dialect), open)
}

/** Begins a file of the commands that recreate the current data. */
export function beginCommandFile(
  server: Server,
  disk: Disk,
  names: FileNames,
  events: FileEvents,
): ImageFile {
  return beginFile(server, disk, names, events, null, byWorker => commandImage(server, byWorker))
}

/** Uses a worker, or slices when there is little data or no second thread. */
function beginFile(
  server: Server,
  disk: Disk,
  { temporary, name }: FileNames,
  { wake, ended, served = true }: FileEvents,
  rdb: RdbWriterOptions | null,
  open: (byWorker: boolean) => Opening,
): ImageFile {
  const order = served ? orderOf(server, rdb) : null
  const worker = (order && disk.createByWorker?.(temporary, name, wake, order)) ?? null
  const file = worker ?? disk.create(temporary, name, wake)
  return new ImageFile(server, file, { open: open(worker !== null), ended, worker })
}

/**
 * What a worker needs to make an image of the data: in RDB with these options or, null, in commands. Returns
 * null when a worker is not worth it.
 */
export function orderOf(server: Server, rdb: RdbWriterOptions | null): ImageOrder | null {
  const { keyspace, settings, store } = server
  if (keyspace.arena.used < WORKER_MIN || store.number('rdb-key-save-delay') !== 0) return null
  const { now, lfuDecayMinutes } = keyspace.state
  return { rdb, mayUseEval: mayLogEval(store), policy: settings.maxmemoryPolicy, now, lfuDecayMinutes }
}

/**
 * The longest payload that fits a request of the log. Only longer ones are written in chunks, which Redis
 * cannot load.
 */
const RESTORE_MAX = LOGGED_BULK_MAX - 2 ** 20

/** An image in commands, beginning with the time of the rewrite if timestamps are enabled. */
function commandImage(server: Server, byWorker: boolean): Opening {
  return sink => {
    const { now } = server.keyspace.state
    const writer = new CommandWriter(sink, mayLogEval(server.store), {
      above: RESTORE_MAX,
      id: `base-${now}`,
    })
    const { replicated, end } = server.replicationLog
    if (server.store.bool('aof-timestamp-enabled')) writer.ascii(annotation(now))
    for (const entry of server.metadata.all()) {
      const request = requestOf({ does: 'SET', ...entry })
      writer.request(2, 'PING')
      writer.bytes(request.buf, request.off[1]!, request.len[1]!)
    }
    const sessions = server.sessionTable.snapshot()
    if (sessions !== null) {
      const record = Buffer.from(PREFIXES.proxy + sessions, 'latin1')
      writer.request(2, 'PING')
      writer.bytes(record, 0, record.length)
    }
    for (const code of server.scripts.functions().codes()) {
      writer.request(3, 'FUNCTION')
      writer.text('LOAD')
      writer.bytes(code, 0, code.length)
    }
    return {
      form: commandForm(writer),
      get bytesWritten() {
        return writer.bytesWritten
      },
      finish(sumSoFar) {
        if (replicated) writer.raw(offsetLine(end), 0, offsetLine(end).length)
        writer.flush()
        // A worker adds the checksum itself.
        if (byWorker || writer.bytesWritten === 0) return
        const line = sumLine(sumSoFar())
        writer.raw(line, 0, line.length)
        writer.flush()
      },
    }
  }
}
