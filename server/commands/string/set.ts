/** SET and its options. GETEX, SETEX and others share only the rules for expiry (`expiry-option.ts`). */

import { command } from '../../../shared/command/command.ts'
import { keyBit } from '../../../shared/command/found-keys.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { NodeContext } from '../../subsystems.ts'
import { type } from '../../values/type-numbers.ts'
import { deleteKey } from '../delete-key.ts'
import { isPastAlready } from '../past-already.ts'
import { EXPIRY_BAD, isExpiry, readExpiry } from './expiry-option.ts'
import { replyOld } from './reply-old.ts'
import { asksOther, isCondition, meetsCondition } from './value-condition.ts'

export const set = command<NodeContext>({
  name: 'SET',
  group: 'string',
  since: '1.0.0',
  arity: -3,
  summary: 'Stores a string under a key, optionally with a condition and an expiry.',
  complexity: 'O(1)',
  syntax:
    'key value condition=[NX|XX|IFEQ ifeq-value@8.4.0|IFNE ifne-value@8.4.0|IFDEQ ifdeq-digest@8.4.0|' +
    'IFDNE ifdne-digest@8.4.0]@2.6.12 [GET@6.2.0] expiration=[EX seconds:integer@2.6.12|PX ' +
    'milliseconds:integer@2.6.12|EXAT unix-time-seconds:unix-time@6.2.0|PXAT ' +
    'unix-time-milliseconds:unix-time@6.2.0|KEEPTTL@6.0.0]',
  flags: ['write', 'denyoom'],
  history: [
    ['2.6.12', 'New options: `EX`, `PX`, `NX`, `XX`.'],
    ['6.0.0', 'New option: `KEEPTTL`.'],
    ['6.2.0', 'New options: `GET`, `EXAT`, `PXAT`.'],
    ['7.0.0', '`GET` can be combined with `NX`.'],
    ['8.4.0', 'New conditions: `IFEQ`, `IFNE`, `IFDEQ`, `IFDNE`.'],
  ],
  keys: [
    {
      flags: ['RW', 'access', 'update', 'variable_flags'],
      begin: { index: 1 },
      find: { last: 0, step: 1, limit: 0 },
      notes: 'The old value is read only with `GET` or a comparison.',
    },
  ],
  getKeys(args, found) {
    found.add(1, readsOld(args) ? keyBit.RW | keyBit.access | keyBit.update : keyBit.OW | keyBit.update)
    return true
  },
  run(ctx, args) {
    if (args.argc === 3) {
      ctx.brief = true
      if (ctx.db.write(args, 1) !== 0) ctx.overwritesByString(args, 1)
      ctx.db.set(args.buf, args.off[2]!, args.len[2]!, -1)
      ctx.changed(args, 1, '$', 'set')
      ctx.reply.ok()
      return
    }
    setWithOptions(ctx, args)
  },
})

/** Whether the options include GET or a condition: parsed loosely, as for COMMAND GETKEYSANDFLAGS. */
function readsOld(args: Args): boolean {
  for (let i = 3; i < args.argc; i++) if (args.is(i, 'GET') || isCondition(args, i)) return true
  return false
}

function setWithOptions(ctx: NodeContext, args: Args): void {
  let nx = false
  let xx = false
  let get = false
  let keepTtl = false
  let expiry = 0
  let condition = 0
  for (let i = 3; i < args.argc; i++) {
    if (!xx && condition === 0 && args.is(i, 'NX')) nx = true
    else if (!nx && condition === 0 && args.is(i, 'XX')) xx = true
    else if (args.is(i, 'GET')) get = true
    else if (expiry === 0 && args.is(i, 'KEEPTTL')) keepTtl = true
    else if (!keepTtl && isExpiry(args, i, expiry)) expiry = i++
    else if (!nx && !xx && condition === 0 && isCondition(args, i)) condition = i++
    else return ctx.reply.error(errors.syntax)
  }
  let expireAt = expiry === 0 ? -1 : readExpiry(ctx, args, expiry, 'set')
  if (expireAt === EXPIRY_BAD) return
  const { db, reply } = ctx
  const { records } = db
  // A condition may need the digest of the whole value.
  ctx.brief = condition === 0
  const meets = condition === 0 || isMet(ctx, args, condition)
  if (meets === null || (get && replyOld(ctx, args) === -1)) return
  const ref = db.write(args, 1)
  if (!meets || (ref === 0 ? xx : nx)) {
    if (!get) reply.null()
    return
  }
  if (expiry !== 0 && expireAt < ctx.now && isPastAlready(ctx, expireAt)) {
    // As in Redis 8, such a value is not stored. One that expires in this millisecond is, as in Redis 7.
    if (ref !== 0) deleteKey(ctx, args, ctx.server.settings.lazyfreeLazyExpire)
    if (!get) reply.ok()
    return
  }
  if (ref !== 0) ctx.overwritesByString(args, 1)
  if (keepTtl && ref !== 0) expireAt = records.expireAt
  db.set(args.buf, args.off[2]!, args.len[2]!, expireAt)
  ctx.changed(args, 1, '$', 'set')
  if (expiry !== 0) {
    ctx.logAs('SET')?.args(args, 1, 3).text('PXAT').number(expireAt)
    ctx.event(args, 1, 'g', 'expire')
  } else if (condition !== 0) {
    const log = ctx.logAs('SET')?.args(args, 1, 3)
    if (keepTtl) log?.text('KEEPTTL')
  } else if (get) logWithoutGet(ctx, args)
  if (!get) reply.ok()
}

/** Whether the key meets the condition at argument i; null after an error reply. */
function isMet(ctx: NodeContext, args: Args, i: number): boolean | null {
  const ref = ctx.write(args, 1, type.string)
  if (ref === -1) return null
  return ref === 0 ? asksOther(args, i) : meetsCondition(ctx, args, i)
}

/** Logs the request without GET: a replica has no client to reply to. */
function logWithoutGet(ctx: NodeContext, args: Args): void {
  const log = ctx.logAs()?.args(args, 0, 3)
  for (let i = 3; i < args.argc; i++) if (!args.is(i, 'GET')) log?.arg(args, i)
}
