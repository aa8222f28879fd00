/** Writes the beginning and the end of an `ImageFile`; `commands/command-file.ts` has the other form. */

import type { Server } from '../engine/server.ts'
import { mayLogEval } from '../log/renamed-commands.ts'
import type { Dialect } from '../rdb/dialect.ts'
import type { ImageSink } from '../rdb/write/image.ts'
import { rdbForm } from '../rdb/write/rdb-image.ts'
import type { RdbWriterOptions } from '../rdb/write/rdb-writer.ts'
import type { Disk } from './disk.ts'
import { warnOfLacking } from './file-dialect.ts'
import { ImageFile, type OpenImage } from './image-file.ts'
import { openRdb, rdbOptions, type StreamPlace } from './rdb-start.ts'
import type { ImageOrder } from './worker-image.ts'

/** Writes the beginning of an image; `finish` of the result writes what follows the entries. */
export type Opening = (sink: ImageSink) => OpenImage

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
export interface FileNames {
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

/** Uses a worker, or slices when there is little data or no second thread. */
export function beginFile(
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
