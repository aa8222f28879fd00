import { command } from '../../../shared/command/command.ts'
import { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { NodeContext } from '../../subsystems.ts'
import type { ReadRequest } from '../../values/stream/read-options.ts'
import type { Streams } from '../../values/stream/stream.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import { type } from '../../values/type-numbers.ts'
import { LargeEntries } from './large-entries.ts'
import { readStrictId } from './read-id.ts'
import { limitedCounts, readRequest } from './read-request.ts'

const WISH = { type: type.stream, wake: 'grows', reply: 'nullArray' } as const
const UNKNOWN_END = 'UNBLOCKED the primary has changed, and does not know what $ stood for'
const LAST = new StreamId()
LAST.setMax()

const top = new StreamId()

export const xread = command<NodeContext>({
  name: 'XREAD',
  group: 'stream',
  since: '5.0.0',
  arity: -4,
  summary: 'Reads the entries after an ID in each of some streams, and can wait for new ones.',
  complexity: 'O(log(N)+M) per stream, to read M of N entries.',
  syntax:
    '[COUNT count:integer] ' +
    '[MAXCOUNT maxcount:integer@8.10.0] [MAXSIZE maxsize:integer@8.10.0] ' +
    '[BLOCK milliseconds:integer] streams=STREAMS (key... id...)',
  flags: ['readonly', 'blocking', 'movablekeys'],
  keys: [
    {
      flags: ['RO', 'access'],
      begin: { keyword: 'STREAMS', startFrom: 1 },
      find: { last: -1, step: 1, limit: 2 },
    },
  ],
  run(ctx, args) {
    const request = readRequest(ctx, args, false)
    if (request === null) return
    const ids = readIds(ctx, args, request)
    if (ids === null) return
    ctx.brief = true
    if (replyNew(ctx, args, request, ids)) return
    if (request.timeoutMs < 0 || !ctx.mayWait()) return ctx.reply.nullArray()
    const { keyAt, keyCount, timeoutMs } = request
    const resolved = withoutDollars(args, request, ids)
    const { link } = ctx.client
    if (link !== null && (resolved !== args || ids.some((_, k) => args.is(keyAt + keyCount + k, '+'))))
      link.readsAfter(ids.join(' '))
    ctx.waitForKeys(resolved, keyAt, keyCount, timeoutMs, WISH)
  },
})

/** The IDs after which entries are wanted; null after an error reply. */
function readIds(ctx: ServerContext, args: Args, request: ReadRequest): StreamId[] | null {
  const { keyAt, keyCount, timeoutMs } = request
  const sentAt = timeoutMs < 0 ? 0 : (ctx.client.link?.sentAt ?? 0)
  const ids: StreamId[] = []
  for (let i = keyAt; i < keyAt + keyCount; i++) {
    const id = new StreamId()
    const idAt = i + keyCount
    const ref = ctx.read(args, i, type.stream)
    if (ref === -1) return null
    if (args.is(idAt, '>')) {
      const use = 'only when calling XREADGROUP using the GROUP <group> <consumer> option.'
      ctx.reply.error(`ERR The > ID can be specified ${use}`)
      return null
    }
    const { streams } = ctx.values
    if (ref !== 0) streams.open(ctx.db)
    if (args.is(idAt, '$')) {
      if (ref !== 0) streams.readLast(id)
      if (ref !== 0 && sentAt > 0 && !ctx.server.keyspace.state.streamEnds.rewind(ctx.db, id, sentAt)) {
        ctx.reply.error(UNKNOWN_END)
        return null
      }
    } else if (args.is(idAt, '+')) {
      // `+`: the last existing entry is wanted.
      if (ref !== 0 && streams.edge(false, id)) id.decrement()
    } else if (!readStrictId(ctx, args, idAt, id)) return null
    ids.push(id)
  }
  return ids
}

/** Replies with the entries after the IDs; false when there are none. */
function replyNew(ctx: NodeContext, args: Args, request: ReadRequest, ids: StreamId[]): boolean {
  const { reply, db } = ctx
  const { streams } = ctx.values
  const { keyAt, keyCount } = request
  const counts = limitedCounts(ctx, args, request, ids)
  let served = 0
  for (let k = 0; k < keyCount; k++) {
    if (counts?.[k] === 0 || db.peek(args, keyAt + k) === 0) continue
    streams.open(db)
    if (hasBehind(streams, ids[k]!)) served++
  }
  if (served === 0) return false
  if (reply.resp3) reply.map(served)
  else reply.array(served)
  for (let k = 0; k < keyCount; k++) {
    const most = counts?.[k] ?? request.most
    if (most === 0 || db.peek(args, keyAt + k) === 0) continue
    streams.open(db)
    const id = ids[k]!
    if (!hasBehind(streams, id)) continue
    id.increment()
    if (!reply.resp3) reply.array(2)
    reply.bulk(args.buf, args.off[keyAt + k]!, args.len[keyAt + k]!)
    const { cursor } = streams
    // At least one exists, so there is no need to count when only one is wanted.
    const count = most === 1 ? 1 : cursor.count(id, LAST, most)
    reply.array(count)
    if (served === 1 && ctx.mayReplyInPieces(count, streams.length)) {
      streams.readLast(top)
      ctx.replyInPieces(new LargeEntries(id, top, false, count))
      return true
    }
    cursor.start(id, null, false)
    for (let left = count; left > 0 && cursor.next(); left--) cursor.reply(reply)
    cursor.remember()
  }
  return true
}

/** Whether the open stream has an entry after an ID. */
export function hasBehind(streams: Streams, id: StreamId): boolean {
  // The entry with the last ID may have been deleted.
  return streams.length > 0 && streams.compareLast(id) < 0 && streams.edge(false, top) && id.compare(top) < 0
}

/** Replaces each `$` by the ID it stands for, because it must keep that value while the client waits. */
function withoutDollars(args: Args, { keyAt, keyCount }: ReadRequest, ids: StreamId[]): Args {
  const words = new Map<number, string>()
  for (let k = 0; k < keyCount; k++) {
    const at = keyAt + keyCount + k
    if (args.is(at, '$')) words.set(at, ids[k]!.toString())
  }
  if (words.size === 0) return args
  return Args.ofList(Array.from({ length: args.argc }, (_, i) => words.get(i) ?? args.view(i)))
}
