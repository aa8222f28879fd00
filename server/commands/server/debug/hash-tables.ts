/**
 * DEBUG HTSTATS and HTSTATS-KEY: how full the hash tables are. What Redis calls a chain is a bucket here; as
 * in Redis 7.2, chains are shown only with `full`.
 */

import { formatHundredths } from '../../../../shared/bytes/double.ts'
import type { Args } from '../../../../shared/resp/args.ts'
import { errors } from '../../../../shared/resp/errors.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { BUCKET_ENTRIES } from '../../../memory/buckets.ts'
import { collectionType } from '../../../rdb/types/all.ts'
import { encodingOf } from '../../keys/encoding.ts'
import type { DebugSubcommand } from './subcommand.ts'

const HEAD = 'Hash table 0 stats (main hash table):\n'
const EMPTY = 'No stats available for empty dictionaries\n'
const NOT_HASHED = 'ERR The value stored at the specified key is not represented using an hash table'

function htstats({ reply, server }: ServerContext, args: Args): void {
  const index = args.int64(2)
  if (index === null) return reply.error(errors.notInteger)
  const db = server.keyspace.databases[Number(index)]
  if (db === undefined) return reply.error('ERR Out of range database')
  const { table, expires } = db
  const dates = expires.count === 0 ? EMPTY : ` number of elements: ${expires.count}\n`
  reply.verbatim(
    'txt',
    `[Dictionary HT]\n${HEAD}${table.count === 0 ? EMPTY : fillOf(table.fill(), table.count, isFull(args))}` +
      `[Expires HT]\n${HEAD}${dates}`,
  )
}

function isFull(args: Args): boolean {
  return args.argc > 3 && args.is(3, 'FULL')
}

/** `fill[n]`: how many buckets hold n entries. */
function fillOf(fill: Int32Array, count: number, full: boolean): string {
  const buckets = fill.reduce((sum, n) => sum + n, 0)
  const size = ` table size: ${buckets * BUCKET_ENTRIES}\n number of elements: ${count}\n`
  if (!full) return size
  const used = buckets - fill[0]!
  const longest = fill.findLastIndex(n => n > 0)
  const lines = [
    ` different slots: ${used}`,
    ` max chain length: ${longest}`,
    ` avg chain length (counted): ${formatHundredths(count / used)}`,
    ` avg chain length (computed): ${formatHundredths(count / used)}`,
    ' Chain length distribution:',
  ]
  fill.forEach((n, length) => {
    if (n > 0) lines.push(`   ${length}: ${n} (${formatHundredths((n * 100) / buckets)}%)`)
  })
  return `${size}${lines.join('\n')}\n`
}

function htstatsKey({ db, reply, values }: ServerContext, args: Args): void {
  const ref = db.peek(args, 2)
  if (ref === 0) return reply.error(errors.noSuchKey)
  const { records } = db
  const encoding = encodingOf(records)
  if (encoding !== 'hashtable' && encoding !== 'skiplist') return reply.error(NOT_HASHED)
  const bytes = records.footprint(ref, values)
  reply.verbatim(
    'txt',
    `${HEAD} number of elements: ${membersOf(db, values)}\n bytes with members: ${bytes}\n`,
  )
}

function membersOf(db: ServerContext['db'], values: ServerContext['values']): number {
  const { records } = db
  const members = collectionType(records.type(records.ref))
  members.open(values, db)
  return members.length(values)
}

export const hashTableStats: DebugSubcommand[] = [
  {
    name: 'HTSTATS',
    least: 3,
    most: 4,
    usage: '<dbid> [full]',
    summary: "Tells how full a database's table of keys is; `full` counts buckets by their fill.",
    run: htstats,
  },
  {
    name: 'HTSTATS-KEY',
    least: 3,
    most: 4,
    usage: '<key> [full]',
    summary: 'Tells how many members and bytes the table of a large collection has.',
    run: htstatsKey,
  },
]
