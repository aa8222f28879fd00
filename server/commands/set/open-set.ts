/**
 * Opens sets as commands see them, for which an expired member does not exist. A read only hides it. A write
 * first deletes the expired members that it could meet, and logs that, so that a replica, which sees them
 * all, gets the same result from the request.
 */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { isPast, reclaimFields, tellReclaimed } from '../../keyspace/expiry/field-expiry.ts'
import { SET_TIMED, type Sets } from '../../values/set/set.ts'
import { isTimedSet, type } from '../../values/type-numbers.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import { seenAt } from '../hash/reply-fields.ts'

/** The most members in one logged SREM. */
const RECLAIMED_AT_ONCE = 1024

/** Opens the set that was looked up last, for reading. */
export function openVisible(ctx: ServerContext, sets: Sets): void {
  sets.open(ctx.db)
  if (sets.encoding === SET_TIMED) sets.timed.hide(seenAt(ctx))
}

/** The same for a reply that is made in pieces; `at` is what `seenAt` was when it began. */
export function openAsSeen(sets: Sets, owner: ValueOwner, at: number): void {
  sets.open(owner)
  if (sets.encoding === SET_TIMED) sets.timed.hide(at)
}

/** `ctx.write` for the set at argument 1, of which the arguments `[first, end)` name members. */
export function writeMembers(ctx: ServerContext, args: Args, first: number, end: number): number {
  const ref = ctx.write(args, 1, type.set)
  if (ref === 0 || ref === -1 || !isTimedSet(ctx.db.records.meta)) return ref
  reclaimMembers(ctx, args, 1, first, end)
  return ctx.db.writeAgain(args, 1)
}

/** Deletes those of the members at the arguments `[first, end)` that have expired in the set at `key`. */
export function reclaimMembers(
  ctx: ServerContext,
  args: Args,
  key: number,
  first: number,
  end: number,
): void {
  if (!openDue(ctx, args, key)) return
  const { db, values } = ctx
  const { hashes } = values
  const expired: Uint8Array[] = []
  for (let i = first; i < end; i++) {
    if (!hashes.find(args.buf, args.off[i]!, args.len[i]!) || !isPast(db.state, hashes.expiry)) continue
    hashes.remove()
    expired.push(args.bytes(i))
  }
  if (expired.length > 0) tellReclaimed(db.state, db, hashes, expired)
}

/** Deletes all expired members of the sets at the arguments `[first, end)`. */
export function reclaimSets(ctx: ServerContext, args: Args, first: number, end: number): void {
  const { db, values } = ctx
  for (let key = first; key < end; key++) {
    while (openDue(ctx, args, key)) reclaimFields(db.state, db, values.hashes, RECLAIMED_AT_ONCE)
  }
}

/** Whether the key holds a set with an expired member. If so, it is open for changes as `values.hashes`. */
function openDue({ db, values }: ServerContext, args: Args, key: number): boolean {
  if (db.timedHashes.sets === 0 || db.peek(args, key) === 0 || !isTimedSet(db.records.meta)) return false
  values.hashes.open(db)
  if (!isPast(db.state, values.hashes.nextExpiry())) return false
  db.writeAgain(args, key)
  db.changing()
  values.hashes.open(db)
  return true
}
