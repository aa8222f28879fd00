/** RESTORE: creates a key from the payload of a DUMP. */

import { command, oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { triesLaterVersions } from '../../persistence/file-dialect.ts'
import {
  dumpMetadata,
  dumpType,
  dumpVersion,
  readDumpString,
  unsupportedType,
  verifyDumpPayload,
  WRONG_FOOTER,
} from '../../rdb/dump-payload.ts'
import { RdbError, redisLines } from '../../rdb/rdb-error.ts'
import { TYPE_STRING, VERSION_NACK, VERSION_WRITTEN } from '../../rdb/rdb-format.ts'
import type { ByteSlice } from '../../rdb/read/rdb-cursor.ts'
import type { NodeContext } from '../../subsystems.ts'
import { isTimedSet, type } from '../../values/type-numbers.ts'
import { deleteKey } from '../delete-key.ts'
import { admitsLaterWrite, EXPIRING_MEMBERS } from '../later-write.ts'
import { allowanceFor } from '../memory-limit.ts'
import { isPastAlready } from '../past-already.ts'
import { logRestored } from './log-restored.ts'

/** The latest time that a record can hold: the double below 2^63. */
export const LATEST: number = 2 ** 63 - 1024
export const BUSY_KEY = 'BUSYKEY Target key name already exists.'

export const restore = command<NodeContext>({
  name: 'RESTORE',
  group: 'generic',
  since: '2.6.0',
  arity: -4,
  summary: 'Unpacks a payload of DUMP into a key.',
  complexity: 'O(N) for N bytes of payload; O(N*log(N)) for a sorted set.',
  syntax:
    'key ttl:integer serialized-value [REPLACE@3.0.0] [ABSTTL@5.0.0] [IDLETIME ' +
    'seconds:integer@5.0.0] [FREQ frequency:integer@5.0.0]',
  flags: ['write', 'denyoom'],
  categories: ['@keyspace', '@dangerous'],
  history: [
    ['3.0.0', 'New option: `REPLACE`.'],
    ['5.0.0', 'New option: `ABSTTL`.'],
    ['5.0.0', 'New options: `IDLETIME`, `FREQ`.'],
  ],
  keys: oneKey('OW', 'update'),
  run(ctx, args) {
    const { db, reply, server } = ctx
    const options = readOptions(ctx, args)
    if (options === null) return
    const old = db.write(args, 1)
    const exists = old !== 0
    const was = exists ? db.records.type(old) : null
    const isBlessed = exists && db.records.isBlessed
    if (exists && !options.replace) return reply.error(BUSY_KEY)
    const ttl = args.int64(2)
    if (ttl === null) return reply.error(errors.notInteger)
    if (ttl < 0n) return reply.error('ERR Invalid TTL value, must be >= 0')
    const expires = ttl > 0n
    const from = options.absolute ? 0 : ctx.now
    if (ttl + BigInt(from) >= 2n ** 63n) return reply.error("ERR invalid expire time in 'restore' command")
    const at = Math.min(Number(ttl) + from, LATEST)
    const value = readValue(ctx, args, old, expires ? at : -1)
    if (value === null) return
    const { detached } = server.keyspace
    if (expires && isPastAlready(ctx, at)) {
      if (value === COLLECTION) detached.discard()
      if (exists) deleteKey(ctx, args, server.settings.lazyfreeLazyServerDel)
      return reply.ok()
    }
    const isLater = value === COLLECTION && isTimedSet(detached.records.meta)
    if (isLater && !admitsLaterWrite(ctx, EXPIRING_MEMBERS)) return detached.discard()
    if (exists) {
      db.remove()
      db.write(args, 1)
    }
    if (value === COLLECTION) db.adoptDetached(detached)
    else db.set(value.bytes, value.off, value.len, expires ? at : -1)
    if (isBlessed) db.bless(true)
    const is = db.records.type(db.records.ref)
    ctx.changed(args, 1, 'g', 'restore')
    const clock = db.state.clockOf(options.idle, options.freq)
    if (clock !== null) db.records.setClock(db.records.ref, clock)
    if (was !== null) ctx.overwrites(db, args, 1, was, is)
    // An array has no older form.
    const isPortable =
      dumpVersion(args.buf, args.off[3]!, args.len[3]!) <=
      (is === type.array ? VERSION_NACK : VERSION_WRITTEN)
    const isDisputed = value === COLLECTION && server.keyspace.payloads.builder.isDisputed
    if (!isPortable || isDisputed) logRestored(ctx, args, expires ? at : -1)
    else if (expires && !options.absolute) logAbsolute(ctx, args, at)
    reply.ok()
  },
})

type Options = {
  replace: boolean
  absolute: boolean
  /** Idle time in seconds; -1 for none. */
  idle: number
  /** LFU counter; -1 for none. */
  freq: number
}

/** The options, or null after an error. */
function readOptions(ctx: NodeContext, args: Args): Options | null {
  const options = { replace: false, absolute: false, idle: -1, freq: -1 }
  for (let i = 4; i < args.argc; i++) {
    const more = i + 1 < args.argc
    if (args.is(i, 'REPLACE')) options.replace = true
    else if (args.is(i, 'ABSTTL')) options.absolute = true
    else if (args.is(i, 'IDLETIME') && more && options.freq === -1) {
      const idle = args.int64(++i)
      if (idle === null) return refuse(ctx, errors.notInteger)
      if (idle < 0n) return refuse(ctx, 'ERR Invalid IDLETIME value, must be >= 0')
      options.idle = Number(idle)
    } else if (args.is(i, 'FREQ') && more && options.idle === -1) {
      const freq = args.int64(++i)
      if (freq === null) return refuse(ctx, errors.notInteger)
      if (freq < 0n || freq > 255n) return refuse(ctx, 'ERR Invalid FREQ value, must be >= 0 and <= 255')
      options.freq = Number(freq)
    } else return refuse(ctx, errors.syntax)
  }
  return options
}

function refuse(ctx: NodeContext, error: string): null {
  ctx.reply.error(error)
  return null
}

/** The value is a collection, which is in the keyspace's detached record. */
const COLLECTION = 'collection'

/** Reads the value that will replace the record `old`, if any; null after an error reply. */
function readValue(
  ctx: NodeContext,
  args: Args,
  old: number,
  expireAt: number,
): ByteSlice | typeof COLLECTION | null {
  const { buf } = args
  let off = args.off[3]!
  let len = args.len[3]!
  if (!verifyDumpPayload(buf, off, len, !ctx.server.debug.skipChecksums, triesLaterVersions(ctx.server))) {
    return refuse(ctx, WRONG_FOOTER)
  }
  const lacked = unsupportedType(buf, off, len)
  if (lacked !== null) return refuse(ctx, `ERR Bad data format: the type ${lacked} is not supported`)
  try {
    const [size, required] = dumpMetadata(buf, off, len)
    if (required !== null && !ctx.server.store.bool('skip-unsupported-keys')) {
      return refuse(ctx, `ERR Bad data format: the module metadata ${required} is not supported`)
    }
    off += size
    len -= size
    const type = dumpType(buf, off, len)
    const allowance = allowanceFor(ctx, len, old)
    if (type === TYPE_STRING) return readDumpString(buf, off, len, allowance)
    const { payloads } = ctx.server.keyspace
    if (ctx.server.store.text('sanitize-dump-payload') !== 'no') ctx.server.stats.payloadChecks++
    payloads.read(type, buf, off, len, args.view(1), expireAt, allowance)
    return COLLECTION
  } catch (error) {
    if (!(error instanceof RdbError)) throw error
    for (const line of redisLines(error)) ctx.server.logger.verbose(line)
    return refuse(ctx, 'ERR Bad data format')
  }
}

function logAbsolute(ctx: NodeContext, args: Args, at: number): void {
  ctx.logAs('RESTORE')?.arg(args, 1).number(at).args(args, 3).text('ABSTTL')
}
