/**
 * The time of a sync set. Expiry times are absolute, so a leader whose clock is an hour ahead would delete
 * every key with less than an hour left. So a member whose clock is wrong goes by the time of the others:
 *
 * - A follower takes its leader's time from the heartbeats, and still has it when it is elected.
 * - A leader or candidate keeps that time until the clocks of a majority agree on another.
 *
 * Each clock is kept as its lead over our monotonic one, so that a jump of our own changes nothing.
 */
import { TOLERATED_MS } from '../../shared/health/clocks.ts'
import type { Clock } from '../../shared/ports/clock.ts'
import type { TurnTime } from '../engine/turn-time.ts'
import type { Receipt } from './messages.ts'
import { governs, isMember, majority, type SyncSet } from './sync-set.ts'

/** A message that may have been under way for longer says too little about a clock. */
const DELAY_MAX_MS = 500

export class MemberClocks {
  /** Of the other members' system clocks, by member ID. */
  private readonly leads = new Map<string, number>()
  private lastOfLeader = Number.NaN
  private readonly time: TurnTime

  constructor(time: TurnTime) {
    this.time = time
  }

  /** A heartbeat may have waited in a socket. The next is sent after our answer, and so has not. */
  hearLeader(timeMs: number | undefined, now: number): void {
    const lead = (timeMs ?? Number.NaN) - now
    if (Math.abs(lead - this.lastOfLeader) <= DELAY_MAX_MS) this.time.agreedLeadMs = lead
    this.lastOfLeader = lead
  }

  /** On a leader or candidate, from the answer to a request. */
  hearMember(set: SyncSet, { id, clockMs }: Receipt, sentAt: number, clock: Clock): void {
    const { leads, time } = this
    const now = clock.monotonicUs() / 1000
    const own = clock.wallMs() - now
    if (now - sentAt > DELAY_MAX_MS) return
    if (time.agreedLeadMs === null && time.followsJumps) leads.clear()
    // A member of an earlier release does not tell, and has never been a reason to doubt our clock.
    leads.set(id, clockMs === undefined ? own : clockMs - now)
    for (const each of leads.keys()) if (!isMember(set, each)) leads.delete(each)
    const all = [own, ...leads.values()]
    const agrees = (one: number, other: number): boolean => Math.abs(one - other) <= TOLERATED_MS
    const common = all.find(one => all.filter(other => agrees(one, other)).length >= majority(set))
    // Without either, the earliest clock deletes nothing too soon.
    const kept = time.agreedLeadMs ?? Math.min(...all)
    time.agreedLeadMs = common ?? (agrees(own, kept) ? own : kept)
  }

  /** After a change of the set. */
  review(set: SyncSet | null): void {
    const hosts = governs(set) ? set.members.map(({ host }) => host) : []
    this.time.followsJumps = hosts.every(host => host === hosts[0])
    if (hosts.length > 1) return
    this.leads.clear()
    this.time.agreedLeadMs = null
  }
}
