/** SCAN: `Table.scan` explains what a cursor is and why no key is missed. */
import { routedCursor } from '../../../shared/command/argument-slot.ts'
import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { keyMatches } from '../../keyspace/table/record-key.ts'
import { typeName, valueType } from '../../rdb/types/all.ts'
import { hasPassed } from '../../values/has-passed.ts'
import { type } from '../../values/type-numbers.ts'
import { replyKeys } from './keys.ts'
import { Places } from './places.ts'
import { gatherScan, gatherSlots, readCursor } from './scan-cursor.ts'
import { readScanOptions } from './scan-options.ts'

export const scan = command<ServerContext>({
  name: 'SCAN',
  group: 'generic',
  since: '2.8.0',
  arity: -2,
  summary: 'Lists some keys and a cursor to go on from. A full round misses no key that stayed.',
  complexity: 'O(N) for a COUNT of N.',
  syntax: 'cursor:integer [MATCH pattern] [COUNT count:integer] [TYPE type@6.0.0]',
  flags: ['readonly'],
  route: 'cursor',
  categories: ['@keyspace'],
  tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'],
  history: [['6.0.0', 'New filter: `TYPE`.']],
  run(ctx, args) {
    const { db, reply } = ctx
    const { records } = db
    const { arena, state } = ctx.server.keyspace
    const cursor = readCursor(ctx, args, 1)
    if (cursor < 0) return
    const options = readScanOptions(ctx, args, 2, 'TYPE')
    if (options === null) return
    const found = new Places()
    const bySlot = state.bySlot && db.index === 0
    const next =
      bySlot && ctx.client.link?.isRouted
        ? gatherSlots(ctx, routedCursor(args), options.count, found)
        : gatherScan(ctx, cursor, options.count, found, (at, emit) => db.table.scan(at, emit), bySlot)
    const expired: number[] = []
    const { pattern } = options
    const off = args.off[pattern]!
    const len = args.len[pattern]!
    let kept = 0
    for (let i = 0; i < found.count; i++) {
      const ref = found.fetch(arena, i)
      const expireAt = records.expiry(ref)
      if (expireAt >= 0 && hasPassed(expireAt, ctx.now) && !state.seesExpired) expired.push(ref)
      else if (
        (options.type === null || nameOfType(ctx, ref) === options.type) &&
        (pattern === 0 || keyMatches(arena, ref, args.buf, off, len))
      )
        found.items[kept++] = ref
    }
    found.count = kept
    reply.array(2)
    reply.bulkInteger(next)
    replyKeys(ctx, found)
    for (const ref of expired) if (db.mayExpire(ref)) db.dropExpired(ref)
  },
})

/** `typeName`, which loads the record only if its first word does not tell. */
function nameOfType({ db, values }: ServerContext, ref: number): string {
  const { records } = db
  if (records.type(ref) !== type.module) return valueType(records.word0(ref)).name
  records.load(ref)
  return typeName(values, db)
}
