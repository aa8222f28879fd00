/**
 * The memory that search indexes will take. No formula gives it, because documents share their words. So the
 * documents pass through indexes of our own, one at a time.
 */
import type { Entry } from '../../../server/engine/metadata/format.ts'
import { listen } from '../../../server/keyspace/key-changes.ts'
import { AofLoader } from '../../../server/persistence/aof/aof-loader.ts'
import { TARGETS } from '../../../server/rdb/dialect.ts'
import { dumpValue } from '../../../server/rdb/dump-payload.ts'
import { ByteSlice } from '../../../server/rdb/read/rdb-cursor.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import { withView } from '../../../shared/bytes/view.ts'
import { encodeRequest } from '../../../shared/resp/request.ts'
import { readSnapshots, type Snapshots } from '../../core/files/cluster-backup.ts'
import type { Visited } from '../../core/files/rdb-file.ts'
import { withProgress } from '../../core/output/progress.ts'
import { scratchNode } from '../backups/scratch-server.ts'
import type { Destination } from './destination.ts'

/** @param every above 1, only one of so many documents is indexed, and the result is an estimate */
export async function indexBytes(
  file: Snapshots,
  definitions: readonly Entry[],
  destination: Destination,
  every: number,
  quiet: boolean,
): Promise<number> {
  const { engine, search } = scratchNode({})
  const { keyspace, metadata } = engine.server
  const loader = new AofLoader(engine)
  const run = (...words: (string | Uint8Array)[]): void => {
    const request = withView(encodeRequest(words))
    loader.push(request, 0, request.length)
  }
  metadata.replace(definitions)
  // A document stays in the indexes when its key is deleted.
  listen(keyspace.databases[0]!, search.indexes, false)
  const indexes = search.list()
  const total = (): number => indexes.reduce((sum, { bytes }) => sum + bytes, 0)
  const idle = total()
  const seen = indexes.map(() => 0)
  const visit = ({ key, value, expireAtMs }: Visited): void => {
    if (value instanceof ByteSlice || !destination.takes(0, key) || destination.hasPassed(expireAtMs)) return
    const name = latin1(key.bytes, key.off, key.len)
    const takers = indexes.filter((index, at) => index.covers(name) && seen[at]!++ % every === 0)
    if (takers.length === 0) return
    const payload = dumpValue(value.values, value.owner, true, TARGETS.auto)
    run('RESTORE', key.copy(), String(Math.max(0, expireAtMs)), payload, 'ABSTTL')
    for (const index of takers) index.refresh(name)
    run('DEL', key.copy())
    while (keyspace.reclaim());
  }
  const progress = { label: 'Measuring the indexes', total: file.size, quiet }
  await withProgress(progress, advance => readSnapshots(file, advance, visit, { db: 0, names: null }))
  return idle + every * (total() - idle)
}
