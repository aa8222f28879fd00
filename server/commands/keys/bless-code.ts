/**
 * Runs BLESS. The blessing is a bit in the key's record. Redis also has an index of the blessed keys; here
 * BLESS SCAN goes through all keys.
 */
import { routedCursor } from '../../../shared/command/argument-slot.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { NodeContext } from '../../subsystems.ts'
import { hasPassed } from '../../values/has-passed.ts'
import { admitsLaterWrite } from '../later-write.ts'
import { replyKeys } from './keys.ts'
import { Places } from './places.ts'
import { gatherScan, gatherSlots, readCursor } from './scan-cursor.ts'

const FLAG = 'NO-EVICT'
const NOT_POSITIVE = 'ERR value is out of range, value must between 1 and 9223372036854775807'
const USUAL_COUNT = 1024

export function changeBlessing(ctx: NodeContext, args: Args, isBlessed: boolean): void {
  const { db, reply } = ctx
  if (!args.is(3, FLAG)) return reply.error(errors.syntax)
  if (isBlessed && !admitsLaterWrite(ctx, 'BLESS')) return
  if (db.write(args, 2) === 0) return reply.error(errors.noSuchKey)
  const hasChanged = db.bless(isBlessed)
  if (hasChanged) ctx.changed(args, 2, 'g', isBlessed ? 'bless' : 'unbless')
  reply.integer(hasChanged ? 1 : 0)
}

export function replyBlessing({ db, reply }: NodeContext, args: Args): void {
  if (db.look(args, 2) === 0) return reply.error(errors.noSuchKey)
  const { isBlessed } = db.records
  reply.array(isBlessed ? 1 : 0)
  if (isBlessed) reply.bulkText(FLAG)
}

export function scanBlessed(ctx: NodeContext, args: Args): void {
  const { db, reply } = ctx
  const { records, state } = db
  const cursor = readCursor(ctx, args, 2)
  if (cursor < 0) return
  const hasCount = args.argc === 6 && args.is(4, 'COUNT')
  if (!args.is(3, FLAG) || (args.argc > 4 && !hasCount)) return reply.error(errors.syntax)
  const count = hasCount ? args.long(5) : USUAL_COUNT
  if (!(count >= 1)) return reply.error(Number.isNaN(count) ? errors.notInteger : NOT_POSITIVE)
  const found = new Places()
  const bySlot = state.bySlot && db.index === 0
  let next = 0
  if (bySlot && ctx.client.link?.isRouted) next = gatherSlots(ctx, routedCursor(args), count, found)
  else if (db.table.blessed > 0)
    next = gatherScan(ctx, cursor, count, found, (at, emit) => db.table.scan(at, emit), bySlot)
  found.keep(ref => {
    const expireAt = records.expiry(ref)
    return records.hasBlessing(ref) && (expireAt < 0 || !hasPassed(expireAt, ctx.now) || state.seesExpired)
  })
  reply.array(2)
  reply.bulkInteger(next)
  replyKeys(ctx, found)
}
