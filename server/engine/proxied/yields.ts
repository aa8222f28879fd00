/**
 * What a replica, or the loader of the append only file, does with the parts of large replies in a
 * transaction: it runs each source between the transaction's commands, and keeps what that yields.
 * A replica postpones a read until one of its keys is about to change, or its link to the primary ends.
 */
import type { ByteQueue } from '../../../shared/bytes/byte-queue.ts'
import { copyOf } from '../../../shared/bytes/text.ts'
import { type Viewed, viewOf } from '../../../shared/bytes/view.ts'
import type { Client } from '../../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import { FoundKeys } from '../../../shared/command/found-keys.ts'
import { Args } from '../../../shared/resp/args.ts'
import { RECORDED_REPLY_MAX } from '../../../shared/resp/proxy-protocol.ts'
import { type ReplySink, replyBuffer } from '../../../shared/resp/reply-writer.ts'
import { controlKind, findWords, PREFIXES } from '../../log/control-records.ts'
import { placeOf } from '../../log/postponed-parts.ts'
import { PART, SOURCE_HEAD_BYTES, visitParts } from '../../log/reply-parts.ts'
import { ID_BYTES, idAt } from '../../log/session-table.ts'
import { isLackOfRoom } from '../../memory/reserve.ts'
import type { ServerContext } from '../context.ts'

const MAY_CHANGE = flagBit.write | flagBit.may_replicate | flagBit.no_mandatory_keys
/** The largest record that is postponed, and how many are. */
const POSTPONED_BYTES_MAX = 2048
const POSTPONED_MAX = 2048

export class Yields implements ReplySink {
  /** The link to our primary, which calls `precede` for each command. Without it nothing is postponed. */
  private link: Client | null = null
  /** The source that is the next command itself. */
  private next: { id: string; number: number; isResp3: boolean } | null = null
  private buffer: Viewed | null = null
  private target: ByteQueue | null = null
  private room = 0
  private readonly source = new Args()
  private readonly found = new FoundKeys()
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
    this.next = null
    if (controlKind(args) !== 'reply')
      return next === null ? run() : this.keep(next.id, next.number, next.isResp3, run)
    const { buf } = args
    const from = args.off[1]! + PREFIXES.reply.length + ID_BYTES
    const end = args.off[1]! + args.len[1]!
    if (from > end) return
    const id = idAt(buf, from - ID_BYTES)
    if (this.postpones(id, buf, from, end)) return
    this.catchUp(id)
    this.takeParts(id, buf, from, end)
  }

  /** The link begins, or ends with null. Then keys may change in other ways than by its commands. */
  follow(link: Client | null): void {
    this.catchUpAll()
    this.link = link
  }

  /** This command of the link is about to run. */
  precede(entry: CommandEntry, args: Args): void {
    const { postponed } = this.ctx.server.sessionTable.parts
    const { flags, keys } = entry
    if (postponed.count === 0 || (flags & MAY_CHANGE) === 0 || (flags & flagBit.pubsub) !== 0) return
    const { found } = this
    keys.find(args, found)
    let isRead = found.count === 0 || keys.isIncomplete || (flags & flagBit.no_mandatory_keys) !== 0
    for (let i = 0; i < found.count && !isRead; i++) isRead = postponed.isRead(placeOf(args, found.at[i]!))
    if (isRead) this.catchUpAll()
  }

  private postpones(id: string, buf: Uint8Array, from: number, end: number): boolean {
    const { ctx, found, source } = this
    const { postponed } = ctx.server.sessionTable.parts
    if (this.link === null || ctx.clients.current !== this.link || end - from > POSTPONED_BYTES_MAX)
      return false
    if (postponed.count === POSTPONED_MAX) this.catchUpAll()
    const places: number[] = []
    let [last, hasRecipe, isDue] = [0, false, false]
    visitParts(buf, from, end, (kind, number, start, stop) => {
      last = number
      hasRecipe ||= kind === PART.recipe
      if (kind !== PART.source) return
      const entry = this.readOf(buf, start, stop)
      // A time series also changes with the one that is compacted into it.
      if (entry === null || entry.name.startsWith('ts.')) return void (isDue = true)
      entry.keys.find(source, found)
      for (let i = 0; i < found.count; i++) places.push(placeOf(source, found.at[i]!))
    })
    if (isDue || (places.length === 0 && !postponed.sessions.has(id))) return false
    postponed.add(id, { parts: copyOf(buf, from, end - from), number: last, hasRecipe, places })
    return true
  }

  private catchUpAll(): void {
    for (const id of this.ctx.server.sessionTable.parts.postponed.sessions.keys()) this.catchUp(id)
  }

  private catchUp(id: string): void {
    const { postponed } = this.ctx.server.sessionTable.parts
    if (!postponed.sessions.has(id)) return
    for (const { parts } of postponed.take(id)) this.takeParts(id, parts, 0, parts.length)
  }

  private takeParts(id: string, buf: Uint8Array, from: number, end: number): void {
    const { parts } = this.ctx.server.sessionTable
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

  /** The command of a source, whose words are then in `source`; null unless it is a read. */
  private readOf(buf: Uint8Array, from: number, to: number): CommandEntry | null {
    const { ctx, source } = this
    const entry = findWords(buf, from + SOURCE_HEAD_BYTES, to, source) ? ctx.commands.find(source) : null
    return entry?.run && (entry.flags & flagBit.readonly) !== 0 && entry.takes(source.argc) ? entry : null
  }

  /** It is nobody's request, so it counts nowhere. It may run within a command that ends the link. */
  private read(buf: Uint8Array, from: number, to: number): void {
    const { ctx } = this
    const { databases, state } = ctx.server.keyspace
    const entry = this.readOf(buf, from, to)
    const database = databases[viewOf(buf).getUint32(from + 1)]
    if (entry === null || !database) return
    const { applying, hits, misses } = state
    const { client, db, inTransaction } = ctx
    const { errors } = ctx.reply
    ctx.client = this.link ?? ctx.clients.current!
    ctx.db = database
    ctx.inTransaction = true
    state.applying ||= this.link !== null
    try {
      entry.run!(ctx, this.source)
    } catch (error) {
      if (!isLackOfRoom(error)) throw error
    }
    ctx.client = client
    ctx.db = db
    ctx.inTransaction = inTransaction
    ctx.reply.errors = errors
    state.applying = applying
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
