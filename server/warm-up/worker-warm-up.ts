/**
 * The warm-up of the worker thread: snapshots of a small table of its own. Without it, V8 compiles the
 * worker's code during the first save, on the processor that the worker has left to the clients.
 */
import { writeLatin1 } from '../../shared/bytes/text.ts'
import { withView } from '../../shared/bytes/view.ts'
import { Records } from '../keyspace/records.ts'
import { Table } from '../keyspace/table/table.ts'
import { Arena } from '../memory/arena.ts'
import { Gate } from '../memory/gate.ts'
import { type ImageOrder, WorkerImage } from '../persistence/worker-image.ts'
import { TYPE_SHIFT, type } from '../values/type-numbers.ts'

const KEYS = 3000
const SNAPSHOTS = 20
/** A value for each encoding of strings: an integer, too short to compress, compressible, incompressible. */
const VALUES = [
  '1000',
  'short',
  'v'.repeat(100),
  'The quick brown fox jumps over a lazy dog, 0123456789 times, OK?',
]
/** An expiry, ms since 1970. */
const LATER = 2 ** 41
const ORDER: ImageOrder = { rdb: {}, policy: 'noeviction', now: LATER, lfuDecayMinutes: 1 }

/** Does one piece of work per step, and yields the image that it is making. `return` ends it early. */
export function* workerWarmUp(): Generator<WorkerImage, undefined> {
  const arena = new Arena()
  const table = sampleTable(arena)
  const map = arena.beginReading()
  try {
    for (let round = 0; round < SNAPSHOTS; round++) {
      table.beginSnapshot({ visit() {}, changing() {}, awaits: () => false })
      const image = new WorkerImage(ORDER, () => {})
      image.take(withView(Buffer.from('REDIS')), 5, 0)
      // As in a message: V8 gives a clone another hidden class than the original.
      const tables = structuredClone(table.maps(0))
      image.begin({ tables, arena: map, gate: new Gate().memory })
      while (image.walk()) yield image
      image.finish()
      image.free()
      table.endSnapshot()
    }
  } finally {
    for (const chunk of map.chunks) chunk.transfer(0)
  }
}

function sampleTable(arena: Arena): Table {
  const table = new Table(arena)
  const records = new Records(arena)
  table.reserve(KEYS)
  for (let i = 0; i < KEYS; i++) {
    const key = withView(Buffer.from(`key:${i ** 3}`))
    const value = VALUES[i % VALUES.length]!
    records.create(type.string << TYPE_SHIFT, key, 0, key.length, value.length, i % 3 === 0 ? LATER : -1)
    writeLatin1(records.valueBytes, records.valueAt, value)
    table.insert(table.hashOf(records.ref), records.ref)
  }
  return table
}
