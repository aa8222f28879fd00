/**
 * The large replies of one connection, from when they are made until the proxy has them or a write needs
 * them in the log. There they go as sources and a recipe (log/recipe.ts). A source counts only if it is
 * logged before any change of its keys.
 */
import { assert } from '../../../shared/bytes/assert.ts'
import { ByteQueue } from '../../../shared/bytes/byte-queue.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { CommandEntry } from '../../../shared/command/entry.ts'
import { Args } from '../../../shared/resp/args.ts'
import { RECORDED_REPLY_MAX } from '../../../shared/resp/proxy-protocol.ts'
import { addWord, PREFIXES } from '../../log/control-records.ts'
import { addRecipe, type Expected, type Likeness } from '../../log/recipe.ts'
import { addPart, PART, SOURCE_HEAD_BYTES } from '../../log/reply-parts.ts'
import type { ProxyLinks } from './proxy-links.ts'
import { SOURCES } from './sources.ts'

const SOURCES_MAX = 4096
const ERROR = 45
/** A control record, whose words are set for each use. */
const RECORD = Args.of('PING', '')

interface KeptSource {
  readonly words: readonly string[]
  readonly likeness: Likeness
  readonly db: number
  readonly isResp3: boolean
  /** Its value: in what a script has got, or else in the reply. */
  readonly within: Uint8Array | null
  readonly at: number
  readonly size: number
}

interface Spooled {
  readonly number: number
  readonly size: number
  /** The end of the log when it was made. */
  readonly offset: number
  sources: readonly KeptSource[]
  /** The end of the log when its sources were last found unchanged. */
  checkedAt: number
}

export class Spool {
  /** The replies, and after them the bytes so far of the one that is being made. */
  readonly bytes: ByteQueue = new ByteQueue(true)
  /** What the members keep for those that are logged: not acknowledged, and since they last freed all. */
  loggedBytes = 0
  unreleasedBytes: number
  private readonly replies: Spooled[] = []
  private readonly logged: { number: number; size: number }[] = []
  /** Those of the running request, how many of them are logged, and the size of their values. */
  private sources: KeptSource[] = []
  private named = 0
  private sourceBytes = 0
  /** Our part of `ClientBuffers.spooled`. */
  private counted = 0
  /** The words of the next record: its `head`, and parts. */
  private readonly record = new ByteQueue(true)
  private head: Uint8Array | null = null
  private readonly links: ProxyLinks
  private readonly id: string

  constructor(links: ProxyLinks, id: string) {
    this.unreleasedBytes = links.server.sessionTable.parts.sessions.get(id)?.queue.length ?? 0
    this.links = links
    this.id = id
  }

  /**
   * A command of the running request has given this reply.
   * @param at its place in the request's reply; -1 if a script has got it, and the bytes are ours
   */
  note(entry: CommandEntry, args: Args, reply: Uint8Array, at: number): void {
    const { ctx, server } = this.links
    // In a pause, expired keys are hidden without a trace in the log.
    if (reply[0] === ERROR || server.pauses.until > 0) return
    for (const { words, likeness, value } of SOURCES.get(entry.name)!(args, reply, ctx)) {
      this.sourceBytes += value.length
      if (this.sources.length === SOURCES_MAX || this.sourceBytes > RECORDED_REPLY_MAX) return
      this.sources.push({
        words,
        likeness,
        db: ctx.db.index,
        isResp3: ctx.reply.resp3,
        within: at < 0 ? reply : null,
        at: Math.max(0, at) + value.byteOffset - reply.byteOffset,
        size: value.length,
      })
    }
  }

  /** The running request, which has that number, is about to log a change. */
  precede(number: number): void {
    if (this.replies.length === 0 && this.named === this.sources.length) return
    this.nameAll(number)
    this.flush()
  }

  /** The running request has ended. Its reply is the last `size` bytes; 0 if it is not for the spool. */
  complete(number: number, size: number, hasWritten: boolean): void {
    const { sources } = this
    if (size === 0) this.named = sources.length
    if (hasWritten) this.precede(number)
    if (size > 0) {
      const { end } = this.links.server.replicationLog
      const reply = { number, size, offset: end, sources, checkedAt: end }
      if (hasWritten) this.log(reply)
      // What a script has got may be far more than its reply.
      else this.replies.push(this.sourceBytes > 2 * size ? { ...reply, sources: [] } : reply)
    }
    if (size > 0 || sources.length > 0) this.sources = []
    this.named = this.sourceBytes = 0
    this.count()
  }

  /** Between requests. */
  count(length: number = this.bytes.length): void {
    this.bytes.release()
    this.links.server.buffers.spooled += length - this.counted
    this.counted = length
  }

  /** About how many bytes of the replies a write would have to log as they are. */
  literalBytes(): number {
    let sum = 0
    for (const reply of this.replies) {
      const sources = this.unchanged(reply)
      sum += Math.max(
        0,
        sources.reduce((rest, { size }) => rest - size, reply.size),
      )
    }
    return sum
  }

  /** The proxy has the replies up to that number. */
  trim(acked: number): void {
    const { logged, replies } = this
    while (replies.length > 0 && replies[0]!.number <= acked) this.bytes.drop(replies.shift()!.size)
    while (logged.length > 0 && logged[0]!.number <= acked) this.loggedBytes -= logged.shift()!.size
    this.count()
  }

  /** Logs the parts so far. */
  flush(): void {
    const { record } = this
    const { ctx, propagation } = this.links
    if (record.length === 0) return
    assert(propagation.inTransaction, 'parts are logged with the trailer of their batch')
    RECORD.buf = record.buf
    RECORD.len[1] = record.end - RECORD.off[1]!
    // In the database of the running command, so that no SELECT comes between that and its source.
    propagation.write(ctx.db.index, RECORD)
    record.drop(record.end)
    record.release()
  }

  private openRecord(): ByteQueue {
    this.head ??= latin1Bytes(`PING${PREFIXES.reply}${this.id}`)
    if (this.record.end === 0) this.record.append(this.head, 0, this.head.length)
    return this.record
  }

  private unchanged(reply: Spooled): readonly KeptSource[] {
    const { ctx, server } = this.links
    const { changes } = server.confirmation.commit
    if (reply.checkedAt === server.replicationLog.end) return reply.sources
    reply.checkedAt = server.replicationLog.end
    reply.sources = reply.sources.filter(({ words }) => {
      const args = Args.ofList(words)
      const entry = ctx.commands.find(args)
      return entry !== null && changes !== null && changes.shownBy(entry, args) <= reply.offset
    })
    return reply.sources
  }

  private nameAll(number: number): void {
    for (const reply of this.replies.splice(0)) {
      for (const source of this.unchanged(reply)) this.name(source, reply.number)
      this.log(reply)
    }
    while (this.named < this.sources.length) this.name(this.sources[this.named++]!, number)
  }

  private name({ words, db, isResp3 }: KeptSource, number: number): void {
    addPart(this.openRecord(), PART.source, number, to => {
      const at = to.extend(SOURCE_HEAD_BYTES)
      to.buf[at] = Number(isResp3)
      to.buf.view.setUint32(at + 1, db)
      for (const word of words) addWord(to, word)
    })
  }

  /** It is the first of `bytes`, and its sources are named. Our own table gets it as it is. */
  private log({ number, size, sources }: Spooled): void {
    const { bytes, id, links } = this
    assert(size <= bytes.length, 'a reply stays in the spool until it is logged or acknowledged')
    const reply = bytes.buf.subarray(bytes.start, bytes.start + size)
    const expected = ({ within, at, size: length, likeness }: KeptSource): Expected => ({
      value: within === null && length === size ? reply : (within ?? reply).subarray(at, at + length),
      likeness,
    })
    addPart(this.openRecord(), PART.recipe, number, to => addRecipe(to, reply, sources.map(expected)))
    links.server.sessionTable.parts.add(id, PART.recipe, number, to => addRecipe(to, reply, []))
    bytes.drop(size)
    const kept = Math.max(
      size,
      sources.reduce((sum, source) => sum + source.size, 0),
    )
    this.logged.push({ number, size: kept })
    this.loggedBytes += kept
    this.unreleasedBytes += kept
  }
}
