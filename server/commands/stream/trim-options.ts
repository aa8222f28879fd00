/** The options of XADD and XTRIM that remove entries from the beginning of a stream, and XADD's others. */
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { CommandBuffer } from '../../log/command-buffer.ts'
import type { Streams } from '../../values/stream/stream.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import { logId } from './log-id.ts'
import { isFromLog } from './optional-log.ts'
import { type IdForm, INVALID_ID, parseNewId, readStrictId } from './read-id.ts'
import { readReferences } from './references.ts'
import { type References, Removal } from './removal.ts'

/**
 * Without LIMIT, `~` removes at most the entries of this many nodes; and at most this many entries if the
 * size of nodes is unlimited.
 */
const NODES_AT_ONCE = 100
const UNBOUNDED_NODES = 10_000
const LIMIT_MAX = 1_000_000

export class TrimOptions {
  kind: 'none' | 'maxlen' | 'minid'
  maxLength: number
  readonly minId: StreamId
  approximate: boolean
  limit: number
  /** Argument of the length or ID to trim to. */
  threshold: number
  noMakeStream: boolean
  references: References
  /** Argument of the policy for references; 0 when there is none. */
  private referencesAt: number
  /** Set by `apply` if there is a policy for references: the results. */
  removal: Removal | null
  /** For XADD: the kind of its ID (`auto` for `*`), and its argument. */
  idForm: IdForm | 'auto'
  readonly id: StreamId
  idAt: number
  /** For XADD: the arguments of the producer's ID and of the idempotent ID; 0 for each that is missing. */
  pidAt: number
  iidAt: number

  constructor() {
    this.minId = new StreamId()
    this.id = new StreamId()
    this.kind = 'none'
    this.maxLength = 0
    this.approximate = false
    this.limit = 0
    this.threshold = 0
    this.noMakeStream = false
    this.references = 'keep'
    this.referencesAt = 0
    this.removal = null
    this.idForm = 'auto'
    this.idAt = 0
    this.pidAt = 0
    this.iidAt = 0
  }

  private reset(): void {
    this.kind = 'none'
    this.approximate = false
    this.limit = 0
    this.noMakeStream = false
    this.references = 'keep'
    this.referencesAt = 0
    this.removal = null
    this.idForm = 'auto'
    this.pidAt = 0
  }

  /** Parses the options of XADD, up to its ID, or of XTRIM; false after an error reply. */
  parse(ctx: ServerContext, args: Args, isAdd: boolean): boolean {
    this.reset()
    let limited = false
    let i = 2
    for (; i < args.argc; i++) {
      const more = args.argc - 1 - i
      if (isAdd && args.is(i, '*')) break
      if (args.is(i, 'MAXLEN') && more > 0) {
        i = this.readThreshold(ctx, args, i, 'maxlen')
        if (i < 0) return false
      } else if (args.is(i, 'MINID') && more > 0) {
        i = this.readThreshold(ctx, args, i, 'minid')
        if (i < 0) return false
      } else if (args.is(i, 'LIMIT') && more > 0) {
        const limit = args.int64(++i)
        if (limit === null) return fail(ctx, errors.notInteger)
        if (limit < 0n) return fail(ctx, 'ERR The LIMIT argument must be >= 0.')
        this.limit = Number(limit)
        limited = true
      } else if (isAdd && args.is(i, 'NOMKSTREAM')) this.noMakeStream = true
      else if (isAdd && ((args.is(i, 'IDMP') && more > 1) || (args.is(i, 'IDMPAUTO') && more > 0))) {
        if (!this.readProducer(ctx, args, i)) return false
        i = Math.max(this.pidAt, this.iidAt)
      } else {
        const references = this.referencesAt === 0 ? readReferences(args, i) : null
        if (references !== null) {
          this.referencesAt = i
          this.references = references
        } else if (isAdd) {
          this.idForm = parseNewId(args, i, this.id)
          if (this.idForm === 'invalid') return fail(ctx, INVALID_ID)
          if (this.pidAt !== 0 && !isFromLog(ctx)) {
            return fail(ctx, 'ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs')
          }
          break
        } else return fail(ctx, errors.syntax)
      }
    }
    this.idAt = i
    return this.settle(ctx, isAdd, limited)
  }

  /** Parses IDMP or IDMPAUTO at argument i; false after an error reply. */
  private readProducer(ctx: ServerContext, args: Args, i: number): boolean {
    if (this.pidAt !== 0) return fail(ctx, 'ERR syntax error, IDMP/IDMPAUTO specified multiple times')
    const option = args.is(i, 'IDMP') ? 'IDMP' : 'IDMPAUTO'
    this.pidAt = i + 1
    this.iidAt = option === 'IDMP' ? i + 2 : 0
    if (args.len[i + 1] === 0)
      return fail(ctx, `ERR syntax error, ${option} requires a non-empty producer ID`)
    if (option === 'IDMPAUTO' || args.len[i + 2] !== 0) return true
    return fail(ctx, 'ERR syntax error, IDMP requires a non-empty idempotent ID')
  }

  /** Parses MAXLEN or MINID at argument i; returns the argument of the threshold, -1 after an error reply. */
  private readThreshold(ctx: ServerContext, args: Args, i: number, kind: 'maxlen' | 'minid'): number {
    const { reply } = ctx
    if (this.kind !== 'none') {
      reply.error('ERR syntax error, MAXLEN and MINID options at the same time are not compatible')
      return -1
    }
    this.kind = kind
    this.approximate = false
    if (args.argc - 1 - i >= 2 && (args.is(i + 1, '~') || args.is(i + 1, '='))) {
      i++
      this.approximate = args.is(i, '~')
    }
    i++
    this.threshold = i
    if (kind === 'minid') return readStrictId(ctx, args, i, this.minId) ? i : -1
    const length = args.int64(i)
    if (length !== null && length >= 0n) {
      this.maxLength = Number(length)
      return i
    }
    reply.error(length === null ? errors.notInteger : 'ERR The MAXLEN argument must be >= 0.')
    return -1
  }

  private settle(ctx: ServerContext, isAdd: boolean, limited: boolean): boolean {
    const { limits } = ctx.server.keyspace
    if (this.kind === 'none') {
      if (this.limit > 0) {
        const what = 'LIMIT cannot be used without specifying a trimming strategy'
        return fail(ctx, `ERR syntax error, ${what}`)
      }
      if (!isAdd) return fail(ctx, 'ERR syntax error, XTRIM must be called with a trimming strategy')
    }
    // Our primary, and a log that is being loaded, state exactly what to remove.
    if (isFromLog(ctx)) this.limit = 0
    else if (limited && !this.approximate) {
      return fail(ctx, 'ERR syntax error, LIMIT cannot be used without the special ~ option')
    } else if (!limited && this.approximate) {
      const limit = NODES_AT_ONCE * limits.streamNodeMaxEntries
      this.limit = limit <= 0 ? UNBOUNDED_NODES : Math.min(limit, LIMIT_MAX)
    }
    return true
  }

  /** @throws NoRoom if `apply` would list more IDs of the open stream than the heap holds */
  demandHeap({ client, server }: ServerContext, streams: Streams): void {
    if (this.references === 'keep' || this.kind === 'none') return
    const most = this.limit || streams.length
    const count =
      this.kind === 'minid'
        ? streams.cursor.count(new StreamId(), this.minId, most)
        : streams.length - this.maxLength
    server.heapRoom.demandElements(client, Math.min(most, count))
  }

  /** Trims the open stream; returns the number of removed entries. */
  apply(streams: Streams): number {
    const minId = this.kind === 'minid' ? this.minId : null
    const { references, maxLength, limit } = this
    if (references === 'keep') return streams.trim(maxLength, minId, this.approximate, limit)
    this.removal = new Removal(streams, references)
    this.removal.trim(maxLength, minId, limit)
    return this.removal.count
  }

  /** Whether the options can be logged as they are. */
  get isExact(): boolean {
    return !this.approximate && this.referencesAt === 0
  }

  /**
   * After trimming, adds the request up to the end of its options to `log`: without a policy for references,
   * and with the stream's length or first ID instead of an approximate threshold.
   */
  logExactly(log: CommandBuffer, args: Args, streams: Streams): void {
    const threshold = this.approximate ? this.threshold : 0
    log.args(args, 0, 2)
    for (let i = 2; i < this.idAt; i++) {
      if (i === this.referencesAt) continue
      if (i === threshold - 1) log.text('=')
      else if (i !== threshold) log.arg(args, i)
      else if (this.kind === 'maxlen') log.number(streams.length)
      else logId(log, this.firstId(streams))
    }
  }

  /** The first ID in the stream's nodes; the largest possible one if there are none. */
  private firstId(streams: Streams): StreamId {
    const { cursor, nodes } = streams
    const ref = nodes.first()
    if (ref === 0) {
      this.minId.setMax()
      return this.minId
    }
    cursor.enter(ref)
    cursor.step()
    return cursor.id
  }
}

function fail({ reply }: ServerContext, error: string): false {
  reply.error(error)
  return false
}
