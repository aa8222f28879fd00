/**
 * XINFO STREAM. Departs from Redis 8.8 in that the fields of idempotency and XNACK appear only for a stream
 * that uses either: clients that were written for 7.2, go-redis among them, fail at a field they do not know.
 */
import { subcommandSyntax } from '../../../../shared/command/help.ts'
import type { Args } from '../../../../shared/resp/args.ts'
import { errors } from '../../../../shared/resp/errors.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { segmentIndex, wordIndex } from '../../../memory/reference.ts'
import { defaultLimits } from '../../../values/limits.ts'
import { replyId } from '../../../values/stream/reply-id.ts'
import type { Streams } from '../../../values/stream/stream.ts'
import { StreamId } from '../../../values/stream/stream-id.ts'
import { openStream } from './open-stream.ts'
import { radixNodes } from './radix-nodes.ts'
import { replyGroups } from './reply-groups.ts'

/** How many entries of each kind FULL shows by default. */
const SHOWN = 10

const id = new StreamId()
const LAST = new StreamId()
LAST.setMax()

export function replyStream(ctx: ServerContext, args: Args): void {
  const streams = openStream(ctx, args)
  if (streams === null) return
  const shown = readShown(ctx, args)
  if (shown === null) return
  const full = args.argc > 3
  // Older releases of go-redis fail at fields that they do not know, so it gets these only if in use.
  const areUsed = streams.ledger !== 0 || streams.usedNack || !streams.hasIdmpOf(defaultLimits)
  const later = areUsed || !ctx.client.libName.startsWith('go-redis')
  const fields = later ? idempotency(streams) : []
  ctx.reply.map((full ? 9 : 10) + fields.length)
  replyState(ctx, streams)
  for (const [name, value] of fields) {
    ctx.reply.bulkText(name)
    ctx.reply.integer(value)
  }
  if (full) replyFull(ctx, streams, shown, later)
  else replyEnds(ctx, streams)
}

/** The number of entries of each kind to show; null after an error reply. */
function readShown({ reply }: ServerContext, args: Args): number | null {
  if (args.argc === 3) return 0
  const valid = args.is(3, 'FULL') && (args.argc === 4 || (args.argc === 6 && args.is(4, 'COUNT')))
  if (!valid) {
    reply.error(subcommandSyntax(args, 'XINFO'))
    return null
  }
  if (args.argc === 4) return SHOWN
  const count = args.int64(5)
  if (count === null) {
    reply.error(errors.notInteger)
    return null
  }
  if (count < 0n) return SHOWN
  return count === 0n ? Number.POSITIVE_INFINITY : Number(count)
}

function replyState({ reply }: ServerContext, streams: Streams): void {
  const { nodes, arena } = streams
  const nodeId = (ref: number): StreamId => {
    id.load(arena.words[segmentIndex(ref)]!, wordIndex(ref))
    return id
  }
  reply.bulkText('length')
  reply.integer(streams.length)
  reply.bulkText('radix-tree-keys')
  reply.integer(nodes.size)
  reply.bulkText('radix-tree-nodes')
  reply.integer(radixNodes(nodes, nodeId))
  reply.bulkText('last-generated-id')
  streams.readLast(id)
  replyId(reply, id)
  reply.bulkText('max-deleted-entry-id')
  streams.readMaxDeleted(id)
  replyId(reply, id)
  reply.bulkText('entries-added')
  reply.bigInteger(BigInt.asIntN(64, streams.added))
  reply.bulkText('recorded-first-entry-id')
  streams.readFirst(id)
  replyId(reply, id)
}

function idempotency({ idmpDuration, idmpMaxsize, producers }: Streams): [string, number][] {
  return [
    ['idmp-duration', idmpDuration],
    ['idmp-maxsize', idmpMaxsize],
    ['pids-tracked', producers.count],
    ['iids-tracked', producers.tracked],
    ['iids-added', producers.added],
    ['iids-duplicates', producers.duplicates],
  ]
}

function replyEnds({ reply }: ServerContext, streams: Streams): void {
  const { cursor, groups } = streams
  reply.bulkText('groups')
  reply.integer(groups.size)
  for (const [name, reverse] of [
    ['first-entry', false],
    ['last-entry', true],
  ] as const) {
    reply.bulkText(name)
    cursor.start(null, null, reverse)
    if (cursor.next()) cursor.reply(reply)
    else reply.null()
  }
}

function replyFull(ctx: ServerContext, streams: Streams, shown: number, later: boolean): void {
  const { reply } = ctx
  const { cursor } = streams
  id.setNumbers(0, 0)
  const count = cursor.count(id, LAST, shown)
  reply.bulkText('entries')
  reply.array(count)
  cursor.start(null, null, false)
  for (let left = count; left > 0 && cursor.next(); left--) cursor.reply(reply)
  reply.bulkText('groups')
  replyGroups(reply, streams, shown, later)
}
