/**
 * What a replica, or the loader of the append only file, does with the parts of large replies in a
 * transaction: it runs each source between the transaction's commands, and keeps what that yields.
 */
import type { ByteQueue } from '../../../shared/bytes/byte-queue.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import type { Viewed } from '../../../shared/bytes/view.ts'
import { flagBit } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { RECORDED_REPLY_MAX } from '../../../shared/resp/proxy-protocol.ts'
import { type ReplySink, replyBuffer } from '../../../shared/resp/reply-writer.ts'
import { controlBody, controlKind, unpackWords } from '../../log/control-records.ts'
import { PART, partsIn, SOURCE_HEAD_BYTES } from '../../log/reply-parts.ts'
import { ID_BYTES } from '../../log/session-table.ts'
import { isLackOfRoom } from '../../memory/reserve.ts'
import type { ServerContext } from '../context.ts'

export class Yields implements ReplySink {
  /** The source that is the next command itself. */
  private next: { id: string; number: number; isResp3: boolean } | null = null
  private buffer: Viewed | null = null
  private target: ByteQueue | null = null
  private room = 0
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
    const record = controlBody(args, 'reply')
    if (record.length < ID_BYTES) return
    const id = latin1(record, 0, ID_BYTES)
    for (const { kind, number, body } of partsIn(record.subarray(ID_BYTES))) {
      if (kind === PART.recipe) parts.add(id, kind, number, to => to.append(body, 0, body.length))
      if (kind !== PART.source) continue
      const isResp3 = body[0] === 1
      if (body.length <= SOURCE_HEAD_BYTES) this.next = { id, number, isResp3 }
      else this.keep(id, number, isResp3, () => this.read(body))
    }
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
  private read(source: Buffer): void {
    const { ctx } = this
    const { databases, state } = ctx.server.keyspace
    const args = unpackWords(source.subarray(SOURCE_HEAD_BYTES))
    const entry = args && ctx.commands.find(args)
    const db = databases[source.readUInt32BE(1)]
    if (!entry?.run || (entry.flags & flagBit.readonly) === 0 || !entry.takes(args!.argc) || !db) return
    const [{ hits, misses }, { inTransaction }, { errors }] = [state, ctx, ctx.reply]
    ctx.client = ctx.clients.current!
    ctx.db = db
    ctx.inTransaction = true
    try {
      entry.run(ctx, args!)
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
