/** The options IDMP and IDMPAUTO of XADD, which make a repeated request add nothing. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { Slice } from '../../values/slice.ts'
import { replyId } from '../../values/stream/reply-id.ts'
import type { Streams } from '../../values/stream/stream.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import { isFromLog, logOptional, logSettings } from './optional-log.ts'

const first = new StreamId()

export class IdempotentAdd {
  /** The producer's ID and the idempotent ID. */
  readonly pid = new Slice()
  readonly iid = new Slice()

  /** Takes them from these arguments. With IDMPAUTO, `iid` is the bytes that it has computed. */
  take({ buf, off, len }: Args, pidAt: number, iid: number | Uint8Array): void {
    this.pid.set(buf, off[pidAt]!, len[pidAt]!)
    if (typeof iid === 'number') this.iid.set(buf, off[iid]!, len[iid]!)
    else this.iid.set(iid, 0, iid.length)
  }

  /**
   * If the open stream has had this entry, replies with its ID and returns true. Redis logs a duplicate as it
   * came, with `*`, and only a duplicate: so such a request of a log adds nothing, even if we have forgotten.
   */
  answerDuplicate(ctx: ServerContext, args: Args, { producers }: Streams): boolean {
    const isKnown = producers.find(this.pid, this.iid, first) && producers.dueAt(first) > ctx.now
    if (!isKnown && !isFromLog(ctx)) return false
    producers.setCounts(producers.added, producers.duplicates + 1)
    replyId(ctx.reply, first)
    // As a write, so that WAIT and `appendfsync always` cover the first request, whose client never heard.
    ctx.dirty++
    logOptional(ctx, ['XCFGSET', args.view(1), 'IIDS-DUPLICATES', String(producers.duplicates)], null)
    return true
  }

  /** Remembers an entry of the open stream, and logs that. */
  remember(ctx: ServerContext, args: Args, streams: Streams, id: StreamId): void {
    const { pid, iid } = this
    // A replica has created the stream with the values of its own directives.
    if (streams.producers.added === 0) logSettings(ctx, args, streams)
    streams.producers.remember(pid, iid, id)
    if (!ctx.server.replicationLog.active) return
    const names = [pid, iid].map(({ bytes, off, len }) => bytes.subarray(off, off + len))
    logOptional(ctx, ['XIDMPRECORD', args.view(1), ...names, id.toString()])
  }
}
