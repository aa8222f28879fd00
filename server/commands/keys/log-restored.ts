/**
 * Logs a RESTORE in a form that every reader of the log accepts. One log feeds all replicas and the append
 * only file, and each server refuses a payload of a version that it does not know.
 */

import type { Args } from '../../../shared/resp/args.ts'
import { fileTarget } from '../../persistence/file-dialect.ts'
import { dialectFor, lacking, TARGETS, type Target } from '../../rdb/dialect.ts'
import { dumpValue } from '../../rdb/dump-payload.ts'
import { featuresOfValue } from '../../rdb/features.ts'
import { hollowPayload } from '../../rdb/stream/hollow-payload.ts'
import { streamState } from '../../rdb/stream/stream-sink.ts'
import { targetOf } from '../../replication/replica-dialect.ts'
import type { NodeContext } from '../../subsystems.ts'
import { logBlessing } from './log-blessing.ts'

/**
 * Logs the key of argument 1, which has just been restored, and expires at `expireAt` or never (-1).
 */
export function logRestored(ctx: NodeContext, args: Args, expireAt: number): void {
  const { db, server, values } = ctx
  if (!server.replicationLog.active) return
  const used = featuresOfValue(values, db)
  if (used.fieldExpiry) {
    logTimedHash(ctx, args, expireAt)
    logBlessing(ctx, args, 1)
    return
  }
  const isShared =
    (used.idempotency || used.nack) && readersOf(ctx).every(reader => lacking(reader, used).length === 0)
  const target = isShared ? TARGETS.auto : TARGETS['redis-7.0']
  const payload = used.edges
    ? hollowPayload(values.streams, dialectFor(target, used).version)
    : dumpValue(values, db, server.store.bool('rdbcompression'), target)
  const log = ctx.logAs('RESTORE')?.arg(args, 1).number(Math.max(0, expireAt)).bytes(payload).args(args, 4)
  if (expireAt >= 0) log?.text('ABSTTL')
  if (used.edges) logEntries(ctx, args)
}

/** The peers have no common form for the nodes of a stream with an edge (`values/packed/edges.ts`). */
function logEntries(ctx: NodeContext, args: Args): void {
  const { streams } = ctx.values
  const { cursor } = streams
  const { field, value } = cursor
  for (cursor.start(null, null, false); cursor.next();) {
    const log = ctx.logAs('XADD')?.arg(args, 1).text(cursor.id.toString())
    for (let i = cursor.fieldCount; i > 0; i--) {
      cursor.readPair()
      log?.bytes(field.bytes, field.off, field.len).bytes(value.bytes, value.off, value.len)
    }
  }
  const { added, last, maxDeleted } = streamState(streams)
  const log = ctx.logAs('XSETID')?.arg(args, 1).text(last.toString())
  log?.text('ENTRIESADDED').text(String(added)).text('MAXDELETEDID').text(maxDeleted.toString())
}

/** The connected replicas, and the reader of the append only file. */
function readersOf({ node, server }: NodeContext): Target[] {
  const peers = [...node.replication.primary.peers]
  return [fileTarget(server), ...peers.map(peer => targetOf(server, peer))]
}

/** Redis and Valkey have no common payload for such a hash, but they have the same commands. */
function logTimedHash(ctx: NodeContext, args: Args, expireAt: number): void {
  const { hashes } = ctx.values
  const { element, value } = hashes
  ctx.logAs('DEL')?.arg(args, 1)
  hashes.open(ctx.db)
  const log = ctx.logAs('HSET')?.arg(args, 1)
  for (let p = hashes.walk(0); p >= 0; p = hashes.walk(p)) {
    log?.bytes(element.bytes, element.off, element.len).bytes(value.bytes, value.off, value.len)
  }
  for (let p = hashes.walk(0); p >= 0; p = hashes.walk(p)) {
    if (hashes.expiry === 0) continue
    const timed = ctx.logAs('HPEXPIREAT')?.arg(args, 1).number(hashes.expiry)
    timed?.text('FIELDS').number(1).bytes(element.bytes, element.off, element.len)
  }
  if (expireAt >= 0) ctx.logAs('PEXPIREAT')?.arg(args, 1).number(expireAt)
}
