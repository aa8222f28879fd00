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

/** Upper bounds in bytes: on the headers of the reply and of a stream, and on the two numbers of CLAIM. */
const [HEADERS_BYTES, CLAIM_BYTES] = [16, 40]

/**
 * The COUNT of each stream; 0 for one that has entries for the reply, but no room.
 * @param ids after which entries are wanted; with a group, null for its new ones
 */
export function countsWithin(
  ctx: ServerContext,
  args: Args,
  request: ReadRequest,
  ids: readonly (StreamId | null)[],
): number[] {
  const { streams } = ctx.values
  const { keyAt, most, maxCount, maxSize, claimIdle } = request
  let [entries, bytes, isFull] = [0, HEADERS_BYTES, false]
  return ids.map((id, k) => {
    if (ctx.db.peek(args, keyAt + k) === 0) return most
    streams.open(ctx.db)
    let count = 0
    for (const size of sizesOf(streams, args, request, id, ctx.now)) {
      if (count === most) break
      if (count === 0) bytes += HEADERS_BYTES + bulkBytes(args.len[keyAt + k]!)
      bytes += size + (claimIdle >= 0 ? CLAIM_BYTES : 0)
      // The first entry is sent whatever its size, or a reader could never get past it.
      isFull ||= entries === maxCount || (entries > 0 && bytes > maxSize)
      if (isFull) return count
      entries++
      count++
    }
    return count || most
  })
}

/** The size in the reply of each entry that the open stream has for the request, in their order. */
function* sizesOf(
  streams: Streams,
  { buf, off, len }: Args,
  { groupAt, claimIdle, most, maxCount }: ReadRequest,
  after: StreamId | null,
  now: number,
): Generator<number> {
  const { cursor, own } = streams
  const pendingSize = (ref: number): number => {
    const id = streams.pendingId(ref)
    return cursor.find(id) ? entryBytes(cursor) : HEADERS_BYTES + bulkBytes(id.toString().length)
  }
  const from = new StreamId()
  if (groupAt > 0) streams.findGroup(buf, off[groupAt]!, len[groupAt]!)
  if (after === null) streams.readDelivered(from)
  else from.set(after)
  if (after === null && claimIdle >= 0)
    for (const ref of streams.deliveredUntil(now - claimIdle, Math.min(most, maxCount + 1)).refs)
      yield pendingSize(ref)
  if (!from.increment()) return
  if (groupAt === 0 || after === null) {
    for (cursor.start(from, null, false); cursor.next();) yield entryBytes(cursor)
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
