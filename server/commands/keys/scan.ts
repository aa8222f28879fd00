/** SCAN: `Table.scan` explains what a cursor is and why no key is missed. */
import { command } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { typeName } from '../../rdb/types/all.ts'
import { hasPassed } from '../../values/has-passed.ts'
import { cursorText, readCursor } from './scan-cursor.ts'
import { gatherScan, matchesScan, readScanOptions, type ScanOptions } from './scan-options.ts'

export const scan = command<ServerContext>({
  name: 'SCAN',
  group: 'generic',
  since: '2.8.0',
  arity: -2,
  summary: 'Lists some keys and a cursor to go on from. A full round misses no key that stayed.',
  complexity: 'O(N) for a COUNT of N.',
  syntax: 'cursor:integer [MATCH pattern] [COUNT count:integer] [TYPE type@6.0.0]',
  flags: ['readonly'],
  categories: ['@keyspace'],
  tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'],
  history: [['6.0.0', 'New filter: `TYPE`.']],
  run(ctx, args) {
    const { db, reply } = ctx
    const { records } = db
    const { state } = ctx.server.keyspace
    const cursor = readCursor(ctx, args, 1, state.bySlot)
    if (cursor < 0) return
    const options = readScanOptions(ctx, args, 2, 'TYPE')
    if (options === null) return
    const seen: number[] = []
    const next = gatherScan(cursor, options.count, seen, (at, emit) => db.table.scan(at, emit))
    const expired: number[] = []
    const found = seen.filter(ref => {
      const expireAt = records.expiry(ref)
      const isLive = expireAt < 0 || !hasPassed(expireAt, ctx.now) || state.seesExpired
      if (isLive) return matches(ctx, args, ref, options)
      expired.push(ref)
      return false
    })
    reply.array(2)
    reply.bulkText(cursorText(next, state.bySlot))
    reply.array(found.length)
    for (const ref of found) {
      records.load(ref)
      reply.bulk(records.bytes, records.keyAt, records.keyLength)
    }
    if (state.deletesExpired) for (const ref of expired) db.dropExpired(ref)
  },
})

function matches(ctx: ServerContext, args: Args, ref: number, { pattern, type }: ScanOptions): boolean {
  const { records } = ctx.db
  if (type === null && pattern === 0) return true
  records.load(ref)
  if (type !== null && typeName(ctx.values, ctx.db) !== type) return false
  return matchesScan(args, pattern, records.bytes, records.keyAt, records.keyLength)
}
