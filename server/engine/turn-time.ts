/**
 * The time that commands see, in whole wall-clock milliseconds. It is set when a turn begins, and advances
 * within the turn whenever the call timer reads the clock: after each call that is timed by itself, and
 * between brief calls before they can have taken a millisecond together. While a command runs, including EXEC
 * with its whole queue, time stands still, as in Redis.
 */
import { TOLERATED_MS } from '../../shared/health/clocks.ts'
import type { KeyspaceState } from '../keyspace/keyspace-state.ts'
import type { CallTimer } from './call-timer.ts'
import type { ServerContext } from './context.ts'

export class TurnTime {
  /** When wall-clock time reaches its next millisecond, by the timer's clock: then `follow` is due. */
  nextMs: number
  /**
   * By how much the time of the sync set is ahead of the monotonic clock; null if that is unknown. It takes
   * the place of a system clock that disagrees with it (quorum/member-clocks.ts).
   */
  agreedLeadMs: number | null = null
  /** All members are on this machine, so a jump of its clock, as after a sleep, is one of all. */
  followsJumps = false
  /** Difference between wall-clock time and the timer's clock in this turn, microseconds. */
  private ahead: number
  private readonly timer: CallTimer
  private readonly ctx: ServerContext
  private readonly state: KeyspaceState

  constructor(timer: CallTimer, ctx: ServerContext, state: KeyspaceState) {
    this.nextMs = 0
    this.ahead = 0
    this.timer = timer
    this.ctx = ctx
    this.state = state
  }

  /** Begins a turn at this wall-clock time, which has a fraction where it is known. */
  begin(wallMs: number): void {
    this.timer.start()
    const own = wallMs * 1000 - this.timer.since
    const jump = own + this.ctx.correctionUs - this.ahead
    if (this.followsJumps && Math.abs(jump) > 1000 * TOLERATED_MS) this.agreedLeadMs = null
    const error = this.agreedLeadMs === null ? 0 : Math.round(1000 * this.agreedLeadMs - own)
    this.ctx.correctionUs = Math.abs(error) > 1000 * TOLERATED_MS ? error : 0
    this.ahead = own + this.ctx.correctionUs
    this.follow()
  }

  /** Wall-clock ms at the timer's last clock read, with a fraction. */
  get last(): number {
    return (this.timer.since + this.ahead) / 1000
  }

  /** Advances the time that commands see to the timer's last clock read. */
  follow(): void {
    const ms = Math.floor(this.last)
    this.nextMs = (ms + 1) * 1000 - this.ahead
    this.ctx.now = ms
    this.state.setNow(ms)
  }
}
