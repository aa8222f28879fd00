/**
 * MAXCOUNT and MAXSIZE of XREAD and XREADGROUP, as in Redis 8.10: limits on the whole reply. They are turned
 * into a COUNT for each stream before anything is delivered, so an entry that is left out stays as it was.
 */
import { digits } from '../../../shared/bytes/integer.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { EntryCursor } from '../../values/stream/entry-cursor.ts'
import type { ReadRequest } from '../../values/stream/read-options.ts'
import type { Streams } from '../../values/stream/stream.ts'
import { StreamId } from '../../values/stream/stream-id.ts'

/** The bytes of `*2` and of `:0`, with their line ends. */
const SHORT_LINE = 4

/**
 * The COUNT of each stream; 0 for those that follow when the reply is full. It is full once it has reached
 * MAXSIZE, so the last entry exceeds that. As in Redis, an open array has no header yet.
 * @param ids after which entries are wanted; with a group, null for its new ones
 */
export function countsWithin(
  ctx: ServerContext,
  args: Args,
  request: ReadRequest,
  ids: readonly (StreamId | null)[],
): number[] {
  const { streams } = ctx.values
  const { keyAt, groupAt, most, maxCount, maxSize } = request
  let [entries, bytes] = [0, 0]
  const isFull = (): boolean => entries === maxCount || (entries > 0 && bytes >= maxSize)
  return ids.map((id, k) => {
    if (isFull()) return 0
    if (ctx.db.peek(args, keyAt + k) === 0) return most
    streams.open(ctx.db)
    const before = bytes
    bytes += (ctx.reply.resp3 ? 0 : SHORT_LINE) + bulkBytes(args.len[keyAt + k]!)
    let count = 0
    for (const size of sizesOf(streams, args, request, id, ctx)) {
      // Redis names such a stream without entries, so that a history would look complete.
      if (count === 0 && isFull()) return 0
      if (count === most || isFull()) break
      bytes += size
      entries++
      count++
    }
    const isNamed = count > 0 || (groupAt > 0 && id !== null)
    bytes = isNamed ? bytes + digits(count) + 3 : before
    return count || most
  })
}

/** The size in the reply of each entry that the open stream has for the request, in their order. */
function* sizesOf(
  streams: Streams,
  { buf, off, len }: Args,
  { groupAt, claimIdle, most, maxCount }: ReadRequest,
  after: StreamId | null,
  { now, reply }: ServerContext,
): Generator<number> {
  const { cursor, own } = streams
  const pendingSize = (ref: number): number => {
    const id = streams.pendingId(ref)
    if (cursor.find(id)) return entryBytes(cursor)
    return SHORT_LINE + bulkBytes(id.toString().length) + (reply.resp3 ? '_\r\n' : '*-1\r\n').length
  }
  const from = new StreamId()
  if (groupAt > 0) streams.findGroup(buf, off[groupAt]!, len[groupAt]!)
  if (after === null) streams.readDelivered(from)
  else from.set(after)
  const claims = after === null && claimIdle >= 0
  if (claims)
    for (const ref of streams.deliveredUntil(now - claimIdle, Math.min(most, maxCount + 1)).refs)
      yield pendingSize(ref) + `:${now - streams.deliveredAt(ref)}\r\n:${streams.deliveries(ref)}\r\n`.length
  if (!from.increment()) return
  if (groupAt === 0 || after === null) {
    for (cursor.start(from, null, false); cursor.next();)
      yield entryBytes(cursor) + (claims ? 2 * SHORT_LINE : 0)
  } else if (streams.findConsumer(buf, off[groupAt + 1]!, len[groupAt + 1]!) !== 0) {
    own.find(from)
    for (let ref = own.current; ref !== 0; ref = own.next()) yield pendingSize(ref)
  }
}

function entryBytes(cursor: EntryCursor): number {
  let bytes = 7 + digits(2 * cursor.fieldCount) + bulkBytes(cursor.id.toString().length)
  for (let left = cursor.fieldCount; left > 0; left--) {
    cursor.readPair()
    bytes += bulkBytes(cursor.field.len) + bulkBytes(cursor.value.len)
  }
  return bytes
}

function bulkBytes(length: number): number {
  return digits(length) + length + 5
}
