/** DEBUG OBJECT: describes a key's value in one line, in the form that tools parse. */

import { formatHundredths } from '../../../../shared/bytes/double.ts'
import type { Args } from '../../../../shared/resp/args.ts'
import { errors } from '../../../../shared/resp/errors.ts'
import type { ServerContext } from '../../../engine/context.ts'
import type { Server } from '../../../engine/server.ts'
import type { Database } from '../../../keyspace/database.ts'
import { CLOCK_MASK } from '../../../keyspace/records.ts'
import { RdbWriter } from '../../../rdb/write/rdb-writer.ts'
import { ValueWriter } from '../../../rdb/write/write-value.ts'
import { type } from '../../../values/type-numbers.ts'
import { encodingOf, refcountOf } from '../../keys/encoding.ts'
import type { DebugSubcommand } from './subcommand.ts'

function run({ db, reply, server }: ServerContext, args: Args): void {
  const { state } = server.keyspace
  const { applying } = state
  // Shows what is in memory, even if it has expired.
  state.applying = true
  const ref = db.peek(args, 2)
  state.applying = applying
  if (ref === 0) {
    reply.error(errors.noSuchKey)
    return
  }
  const { records } = db
  const lru = records.meta & CLOCK_MASK
  const idle = state.lfu ? `lfu_freq:${state.lfuDecayed(lru)}` : `lru_seconds_idle:${state.idleSeconds(lru)}`
  const writer = new RdbWriter(() => {})
  new ValueWriter(server.keyspace.values, writer).write(db)
  reply.status(
    `Value at:0x${(ref >>> 0).toString(16)} refcount:${refcountOf(records, server.settings)} ` +
      `encoding:${encodingOf(records)} serializedlength:${writer.bytesWritten} ` +
      `lru:${lru} ${idle}${nodesOf(db, server)}`,
  )
}

/** The additional fields for a quicklist. */
function nodesOf(db: Database, { keyspace }: Server): string {
  const { records } = db
  if (records.type(records.ref) !== type.list || !records.isLarge(records.ref)) return ''
  const { lists } = keyspace.values
  lists.open(db)
  const { quicklist } = lists
  const { node, nodes, length, fill, depth } = quicklist
  let bytes = 0
  for (let ref = quicklist.head; ref !== 0; ref = node.next) {
    node.skim(ref)
    bytes += node.size
  }
  return (
    ` ql_nodes:${nodes} ql_avg_node:${formatHundredths(length / nodes)} ql_listpack_max:${fill} ` +
    `ql_compressed:${depth === 0 ? 0 : 1} ql_uncompressed_size:${bytes}`
  )
}

export const debugObject: DebugSubcommand = {
  name: 'OBJECT',
  least: 3,
  most: 3,
  usage: '<key>',
  summary: 'Describes how a value is stored: place, encoding, size in RDB and access clock.',
  run,
}
