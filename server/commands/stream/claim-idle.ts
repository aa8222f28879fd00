/**
 * XREADGROUP CLAIM, as in Redis 8.4: before new entries, the consumer gets entries of any consumer that have
 * been pending for long enough, first those that XNACK has released, then the longest. The reply shows how
 * long each was pending (a released one: since 1970) and how often it was delivered.
 */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Streams } from '../../values/stream/stream.ts'
import type { GroupLog } from './group-log.ts'

/** After finding nothing pending, a waiting client looks again after this many ms at the earliest. */
const LOOK_MIN = 10

/** Pending entries of a group. */
export interface IdleEntries {
  /** The entries that may be claimed, in order of delivery. */
  refs: number[]
  /** When further entries may become claimable, wall-clock ms. */
  next: number
}

const NONE: IdleEntries = { refs: [], next: Number.POSITIVE_INFINITY }

/**
 * Finds entries of the open group that exist and have been pending for `claimIdle` ms (-1: none), at most
 * `most`, in the order in which they are to be claimed.
 */
export function findIdle(streams: Streams, claimIdle: number, most: number, now: number): IdleEntries {
  if (claimIdle < 0) return NONE
  const { refs, next } = streams.deliveredUntil(now - claimIdle, most)
  // Another consumer may get entries now, and then fail.
  const soon = now + Math.max(claimIdle, LOOK_MIN)
  return { refs, next: Math.min(next + claimIdle, soon) }
}

/** Replies with those entries and assigns them to the consumer. */
export function replyIdle(
  ctx: ServerContext,
  args: Args,
  keyAt: number,
  groupAt: number,
  consumer: number,
  refs: readonly number[],
  log: GroupLog,
): void {
  const { reply, now } = ctx
  const { streams } = ctx.values
  for (const ref of refs) {
    streams.cursor.find(streams.pendingId(ref))
    streams.cursor.reply(reply, 4)
    reply.integer(now - streams.deliveredAt(ref))
    reply.bigInteger(streams.deliveries(ref))
    streams.movePending(ref, consumer)
    streams.setDelivery(ref, now, streams.nextDeliveries(ref))
    streams.setActive(consumer, now)
    log.claim(args, keyAt, groupAt, streams, ref)
  }
}
