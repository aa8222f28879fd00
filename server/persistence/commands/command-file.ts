/** The beginning and the end of an image file in commands. Only `aof-use-rdb-preamble no` loads this code. */
import { requestOf } from '../../engine/metadata/format.ts'
import type { Server } from '../../engine/server.ts'
import { LOGGED_BULK_MAX } from '../../log/command-log.ts'
import { PREFIXES } from '../../log/control-records.ts'
import { sumLine } from '../../log/frame.ts'
import { mayLogEval } from '../../log/renamed-commands.ts'
import { annotation } from '../aof/annotations.ts'
import { offsetLine } from '../aof/place-line.ts'
import type { Disk } from '../disk.ts'
import type { ImageFile } from '../image-file.ts'
import { beginFile, type FileEvents, type FileNames, type Opening } from '../open-image.ts'
import { REDIS_PATHS } from '../path-rules.ts'
import { commandForm } from './command-image.ts'
import { CommandWriter } from './command-writer.ts'

/** Begins a file of the commands that recreate the current data. */
export function beginCommandFile(
  server: Server,
  disk: Disk,
  names: FileNames,
  events: FileEvents,
): ImageFile {
  return beginFile(server, disk, names, events, null, byWorker => commandImage(server, byWorker))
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
    writer.ascii(`${REDIS_PATHS.line}\r\n`)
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
