/**
 * RESTORE-CHUNK and RESTORE-FINISH: the RESTORE of a paged value in steps. The chunks of the payload are
 * collected in an ordinary list (docs/internals/paged-values.md). An error changes nothing.
 */

import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { isChunkList } from '../../keyspace/chunk-lists.ts'
import { chunkRefusal } from '../../replication/chunk-refusal.ts'
import type { NodeContext } from '../../subsystems.ts'
import { LP_EMPTY } from '../../values/packed/listpack.ts'
import { type } from '../../values/type-numbers.ts'
import { hasLimits } from '../has-limits.ts'
import { allowanceFor } from '../memory-limit.ts'
import { BUSY_KEY, LATEST } from './restore.ts'

/** A list expires this long after its last chunk, in case the sender has died. */
const LEASE_MS = 5 * 60_000
const INVALID_TIME = "ERR invalid expire time in 'restore-finish' command"

export function runRestoreChunk(ctx: NodeContext, args: Args): void {
  const { db, reply, server } = ctx
  const { lists } = ctx.values
  const index = args.integer(2)
  if (Number.isNaN(index)) return reply.error(errors.notInteger)
  if (isRefused(ctx)) return
  const ref = ctx.expect(db.peek(args, 1), type.list)
  if (ref === -1) return
  if (ref !== 0) lists.open(db)
  const next = ref === 0 ? 0 : lists.length()
  if (index !== next) return reply.error(`ERR Chunk ${index} is out of order: the list has ${next} chunks`)
  server.keyspace.chunks.append(db, args.view(1), () => {
    if (ctx.write(args, 1, type.list) === 0) {
      db.create(type.list, LP_EMPTY, ctx.now + LEASE_MS)
      lists.begin(db)
    } else {
      db.expire(ctx.now + LEASE_MS)
      lists.open(db)
    }
    lists.pushAll(args, 3, false)
  })
  ctx.changedSilently(args, 1)
  if (!isChunkList(args.buf, args.off[1]!, args.len[1]!)) {
    ctx.logAs()?.args(args)
    ctx
      .logAs('PEXPIREAT')
      ?.arg(args, 1)
      .number(ctx.now + LEASE_MS)
  }
  noteLogged(ctx)
  reply.ok()
}

export function runRestoreFinish(ctx: NodeContext, args: Args): void {
  const { db, reply, server } = ctx
  let replace = false
  let expireAt = -1
  for (let i = 3; i < args.argc; i++) {
    if (args.is(i, 'REPLACE')) replace = true
    else if (!args.is(i, 'PXAT') || ++i === args.argc) return reply.error(errors.syntax)
    else if (!((expireAt = Number(args.int64(i))) > 0)) return reply.error(INVALID_TIME)
  }
  if (isRefused(ctx)) return
  const replaced = db.peek(args, 2)
  if (!replace && replaced !== 0) return reply.error(BUSY_KEY)
  const list = ctx.expect(db.peek(args, 1), type.list)
  if (list === -1) return
  if (list === 0) return reply.error('ERR There is no such list of chunks')
  const allowance = allowanceFor(ctx, db.records.footprint(list, ctx.values), replaced)
  const value = server.keyspace.chunks.finish(db, args.view(1), !server.debug.skipChecksums, allowance)
  if (typeof value === 'string') return reply.error(value)
  db.write(args, 1)
  db.remove()
  ctx.changedSilently(args, 1)
  const old = db.write(args, 2)
  const was = old === 0 ? null : db.records.type(old)
  if (was !== null) {
    db.remove()
    db.write(args, 2)
  }
  db.put(value.release())
  db.expire(Math.min(expireAt, LATEST))
  const is = db.records.type(db.records.ref)
  ctx.alsoChanged(db, args, 2, 'g', 'restore')
  if (was !== null) ctx.overwrites(db, args, 2, was, is)
  noteLogged(ctx)
  reply.ok()
}

/** Replies with an error if a reader of the log would not know the request. */
function isRefused(ctx: NodeContext): boolean {
  const refusal = hasLimits(ctx) ? chunkRefusal(ctx.server, ctx.node.replication.primary.peers) : null
  if (refusal !== null) ctx.reply.error(refusal)
  return refusal !== null
}

function noteLogged({ server }: NodeContext): void {
  if (!server.loading) server.keyspace.chunks.loggedAt = server.replicationLog.end
}
