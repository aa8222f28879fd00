/** What a primary holds now, as an RDB file to compare a backup with. */
import { TYPE_STRING } from '../../../server/rdb/rdb-format.ts'
import type { RdbSink } from '../../../server/rdb/write/rdb-writer.ts'
import { Session } from '../../core/connect/session.ts'
import { errorIn, listIn, Pipeline, type Value } from '../../core/connect/values.ts'
import { attempt, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { temporaryFile } from '../../core/files/input-file.ts'
import type { OpenFile } from '../../core/files/rdb-file.ts'
import { announce, receiveSnapshot } from '../../core/files/snapshot.ts'
import { randomHex } from '../../core/io/ports.ts'
import { warn } from '../../core/output/output.ts'
import { beginRdb } from '../backups/scratch-server.ts'
import type { Destination } from './destination.ts'

export interface Present {
  readonly destination: Destination
  readonly file: OpenFile
  /** If not, the file has only the names of the keys, with a value that no backup has. */
  readonly hasValues: boolean
}

/** A snapshot shows one moment, and does not stall the server for a large value as DUMP would. */
export async function presentOf(destination: Destination, quiet: boolean): Promise<Present> {
  const { session, target } = destination
  let hasValues = true
  const file = await temporaryFile(`the data of ${session.where}`, async (sink, rewind) => {
    const failure = await attempt(
      Session.with(session.address, 'server', target, async reader => {
        await announce(reader, false)
        reader.patienceMs = target.patienceMs
        reader.send(['SYNC'])
        await receiveSnapshot(reader, true, bytes => sink(bytes, bytes.length))
      }),
    )
    if (!(failure instanceof Mistake)) return
    const why = failure.message.replace(/(, with args | "holdfast import).*/s, '.')
    if (!quiet) warn(`${why} So all its keys count as changed.`)
    hasValues = false
    rewind()
    await writeNames(session, sink)
  })
  return { destination, file, hasValues }
}

async function writeNames(session: Session, sink: RdbSink): Promise<void> {
  const writer = beginRdb(sink)
  const unknown = Buffer.from(randomHex(8))
  for (const { db } of (await session.info()).databases) {
    await session.ask('SELECT', String(db))
    writer.selectDb(db)
    let cursor = '0'
    do {
      const [reply] = await session.exchange(new Pipeline().add(['SCAN', cursor, 'COUNT', '1000']))
      if (errorIn(reply) !== null)
        throw new Mistake(sentence(`${session.where} refused SCAN: ${errorIn(reply)}`))
      const [next, keys] = listIn<Value>(reply)
      for (const key of listIn(keys)) {
        writer.key(TYPE_STRING, Buffer.from(key, 'latin1'), 0, key.length)
        writer.string(unknown, 0, unknown.length)
      }
      cursor = String(next)
    } while (cursor !== '0')
  }
  await session.ask('SELECT', '0')
  writer.eof()
}
