/**
 * Logs changes to a group by their results instead of the commands that made them: XCLAIM with the full state
 * of a pending entry, and XGROUP.
 */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { Slice } from '../../values/slice.ts'
import type { Streams } from '../../values/stream/stream.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import { logId } from './log-id.ts'

const name = new Slice()
const id = new StreamId()

/** The request itself is never logged. Keys, groups and consumers are given as positions in the request. */
export class GroupLog {
  /** Whether the request has just created the consumer that was opened last. */
  isNewConsumer: boolean
  private readonly ctx: ServerContext

  constructor(ctx: ServerContext) {
    this.isNewConsumer = false
    this.ctx = ctx
    ctx.omitRequest()
  }

  /** Logs the current state of a pending entry of the open group. */
  claim(args: Args, keyAt: number, groupAt: number, streams: Streams, ref: number): void {
    const log = this.ctx.logAs('XCLAIM')
    if (log === null) return
    streams.consumerName(name, streams.consumerOf(ref))
    log.arg(args, keyAt).arg(args, groupAt).bytes(name.bytes, name.off, name.len).number(0)
    logId(log, streams.pendingId(ref))
    log.text('TIME').number(streams.deliveredAt(ref)).text('RETRYCOUNT').number(streams.deliveries(ref))
    log.text('FORCE').text('JUSTID').text('LASTID')
    streams.readDelivered(id)
    logId(log, id)
  }

  /** Logs that a pending entry of the open group is about to be removed, because its entry was deleted. */
  dropped(args: Args, keyAt: number, groupAt: number, streams: Streams, ref: number): void {
    if (!streams.isReleased(ref)) return this.claim(args, keyAt, groupAt, streams, ref)
    const log = this.ctx.logAs('XACK')
    if (log !== null) logId(log.arg(args, keyAt).arg(args, groupAt), streams.pendingId(ref))
  }

  /** Logs the last delivered ID of the open group. */
  delivered(args: Args, keyAt: number, groupAt: number, streams: Streams): void {
    const log = this.ctx.logAs('XGROUP')
    if (log === null) return
    log.text('SETID').arg(args, keyAt).arg(args, groupAt)
    streams.readDelivered(id)
    logId(log, id).text('ENTRIESREAD').number(streams.read)
  }

  /** Logs the consumer if it is new. Needed unless it gets a pending entry, whose XCLAIM creates it. */
  consumer(args: Args, keyAt: number, groupAt: number, consumerAt: number): void {
    if (!this.isNewConsumer) return
    this.ctx.logAs('XGROUP')?.text('CREATECONSUMER').arg(args, keyAt).arg(args, groupAt).arg(args, consumerAt)
  }
}
