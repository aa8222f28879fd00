/**
 * What a replica, or the loader of the append only file, does with the parts of large replies in a
 * transaction: it runs each source between the transaction's commands, and keeps what that yields.
 */
import type { ByteQueue } from '../../../shared/bytes/byte-queue.ts'
import { type Viewed, viewOf } from '../../../shared/bytes/view.ts'
import { flagBit } from '../../../shared/command/entry.ts'
import { Args } from '../../../shared/resp/args.ts'
import { RECORDED_REPLY_MAX } from '../../../shared/resp/proxy-protocol.ts'
import { type ReplySink, replyBuffer } from '../../../shared/resp/reply-writer.ts'
import { controlKind, findWords, PREFIXES } from '../../log/control-records.ts'
import { PART, SOURCE_HEAD_BYTES, visitParts } from '../../log/reply-parts.ts'
import { ID_BYTES, idAt } from '../../log/session-table.ts'
import { isLackOfRoom } from '../../memory/reserve.ts'
import type { ServerContext } from '../context.ts'

export class Yields implements ReplySink {
  /** The source that is the next command itself. */
  private next: { id: string; number: number; isResp3: boolean } | null = null
  private buffer: Viewed | null = null
  private target: ByteQueue | null = null
  private room = 0
  private readonly source = new Args()
  private readonly ctx: ServerContext

  constructor(ctx: ServerContext) {
    this.ctx = ctx
  }

  /** Whether this command of a transaction of the log has to go through `take`. */
  concerns(args: Args): boolean {
    return this.next !== null || controlKind(args) === 'reply'
  }

  take(args: Args, run: () => void): void {
    const { next } = this
    const { parts } = this.ctx.server.sessionTable
    this.next = null
    if (controlKind(args) !== 'reply')
      return next === null ? run() : this.keep(next.id, next.number, next.isResp3, run)
    const { buf } = args
    const from = args.off[1]! + PREFIXES.reply.length + ID_BYTES
    const end = args.off[1]! + args.len[1]!
    if (from > end) return
    const id = idAt(buf, from - ID_BYTES)
    visitParts(buf, from, end, (kind, number, start, stop) => {
      if (kind === PART.recipe) parts.add(id, kind, number, to => to.append(buf, start, stop))
      if (kind !== PART.source) return
      const isResp3 = stop > start && buf[start] === 1
      if (stop - start <= SOURCE_HEAD_BYTES) this.next = { id, number, isResp3 }
      else this.keep(id, number, isResp3, () => this.read(buf, start, stop))
    })
  }

  private keep(id: string, number: number, isResp3: boolean, run: () => void): void {
    const { reply, sessionTable } = this.ctx.server
    const buffer = (this.buffer ??= replyBuffer())
    sessionTable.parts.add(id, PART.yield, number, to => {
      this.target = to
      this.room = RECORDED_REPLY_MAX
      reply.capture(this, buffer, isResp3)
      try {
        run()
      } finally {
        to.append(buffer, 0, reply.endCapture())
        this.target = null
      }
    })
  }

  /** It is nobody's request, so it counts nowhere. */
  private read(buf: Uint8Array, from: number, to: number): void {
    const { ctx, source } = this
    const { databases, state } = ctx.server.keyspace
    const entry = findWords(buf, from + SOURCE_HEAD_BYTES, to, source) ? ctx.commands.find(source) : null
    const db = databases[viewOf(buf).getUint32(from + 1)]
    if (!entry?.run || (entry.flags & flagBit.readonly) === 0 || !entry.takes(source.argc) || !db) return
    const { hits, misses } = state
    const { inTransaction } = ctx
    const { errors } = ctx.reply
    ctx.client = ctx.clients.current!
    ctx.db = db
    ctx.inTransaction = true
    try {
      entry.run(ctx, source)
    } catch (error) {
      if (!isLackOfRoom(error)) throw error
    }
    ctx.inTransaction = inTransaction
    ctx.reply.errors = errors
    state.hits = hits
    state.misses = misses
  }

  piece(): void {}

  flush(buf: Uint8Array, start: number, end: number): Uint8Array {
    this.room -= end - start
    if (this.room >= 0) this.target!.append(buf, start, end)
    return buf
  }
}
