/**
 * Time spent per command, with few clock reads: a run of brief calls of one command is timed as a whole and
 * shared evenly; every other call is timed by itself. At a million calls a second, one clock read per call
 * would cost more than commandstats is worth. When single microseconds matter (a slow log threshold below a
 * millisecond), each call is timed.
 *
 * A call also takes long if the host gives the processor to others. To tell the two apart, the thread's
 * processor time is read after every few milliseconds of work, and so after each long call.
 */
import type { Client } from '../../shared/client/client.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import { LatencyHistogram } from '../../shared/command/latency-histogram.ts'
import type { Clock } from '../../shared/ports/clock.ts'
import type { Args } from '../../shared/resp/args.ts'

/**
 * Brief calls share one clock read until the sum of their arguments, plus one for each 256 bytes of their
 * requests and replies, reaches this number: some tens of microseconds. A call that reaches it alone is timed
 * by itself.
 */
const WORK_PER_LOOK = 256

/** Of the brief calls made by scripts, one in this many is timed. */
const SAMPLED = 16

/** Below this threshold each call is timed by itself, microseconds. */
const SHARE_FROM = 1000

/** The processor time is read after so many microseconds of work. */
const CPU_READ_EVERY = 2000
/** The share of the time between turns that counts as work, for what runs outside them. */
const OF_SILENCE = 1 / 256

/** Called for calls over the threshold; a call known only as the average of a run has no arguments. */
type OnSlow = (entry: CommandEntry, usec: number, client: Client | null, args: Args | null) => void

export class CallTimer {
  onSlow: OnSlow
  /** Whether durations enter the histograms (latency-tracking). */
  tracking: boolean
  /** Microseconds that each call of the last run took. */
  lastUsec: number
  /** How much of `lastUsec` it had a processor, give or take a few milliseconds. */
  lastCpuUsec: number
  /** The last reading of the processor time, and that before the running script. */
  private cpuAt: number
  private cpuBeforeScript: number
  /** Microseconds of work since that reading. */
  private unread: number
  private slowUsec: number
  private each: boolean
  /** Whether brief calls share a clock read. */
  private shares: boolean
  private readonly clock: Clock
  private entry: CommandEntry | null
  private calls: number
  /** The last clock read, monotonic microseconds. */
  since: number
  /** How much of `WORK_PER_LOOK` is left. */
  private work: number
  /** When this turn's work began, and when the previous turn's work ended. */
  private startedAt: number
  private stoppedAt: number
  /** Microseconds that all commands have taken since the last `takeSpent`. */
  private spent: number
  /** The client that has ended the last call, and `spent` when it began to pay. */
  private payer: Client | null
  private paid: number
  /** A script is calling the commands: the time between them belongs to the script. */
  inScript: boolean
  /** The running command was called by a script and is timed. */
  private timed: boolean

  constructor(clock: Clock) {
    this.onSlow = () => {}
    this.tracking = true
    this.lastUsec = 0
    this.lastCpuUsec = 0
    this.cpuAt = 0
    this.cpuBeforeScript = 0
    this.unread = 0
    this.slowUsec = -1
    this.each = false
    this.shares = true
    this.clock = clock
    this.entry = null
    this.calls = 0
    this.since = 0
    this.work = WORK_PER_LOOK
    this.startedAt = 0
    this.stoppedAt = 0
    this.spent = 0
    this.payer = null
    this.paid = 0
    this.inScript = false
    this.timed = false
  }

  /** Sets the threshold from which `onSlow` is called, in microseconds; negative: never. */
  setThreshold(usec: number): void {
    this.slowUsec = usec
    this.arrange()
  }

  /** Whether to time each call by itself, whatever the threshold. */
  timeEach(each: boolean): void {
    this.each = each
    this.arrange()
  }

  private arrange(): void {
    const { slowUsec } = this
    this.shares = !this.each && (slowUsec < 0 || slowUsec >= SHARE_FROM)
  }

  /** A command is about to run. */
  begin(entry: CommandEntry): void {
    if (this.inScript) {
      this.timed = entry.untimed === 0 || !this.shares
      if (this.timed) this.since = this.clock.monotonicUs()
      return
    }
    if (entry === this.entry) {
      this.calls++
      return
    }
    if (this.entry !== null) this.settle()
    this.entry = entry
    this.calls = 1
  }

  /**
   * Ends a call that produced `made` bytes of replies and messages. Its time is taken now, unless the call
   * was brief and shares the time of a run.
   */
  end(entry: CommandEntry, client: Client, args: Args, brief: boolean, made: number): void {
    if (this.inScript) return this.endInScript(entry, client, args, brief)
    if (client !== this.payer) this.charge(client)
    const work = args.argc + ((args.end - args.start + made) >>> 8)
    if (brief && this.shares && work < WORK_PER_LOOK) {
      this.work -= work
      if (this.work <= 0) this.settle()
      return
    }
    // The brief calls before this one had no clock read of their own: they share its time.
    if (this.calls > 1) this.count(entry, 0, this.calls - 1)
    this.take(entry, 1, client, args)
    this.entry = null
  }

  /** One in `SAMPLED` brief calls by scripts is timed; the others are counted as if they took as long. */
  private endInScript(entry: CommandEntry, client: Client, args: Args, brief: boolean): void {
    if (brief && !this.timed) {
      entry.untimed--
      entry.usec += entry.sampleUsec
      if (this.tracking) entry.latency?.again()
      return
    }
    const { spent } = this
    this.take(entry, 1, client, args)
    // The script's own time includes this call's.
    this.spent = spent
    entry.untimed = brief ? SAMPLED - 1 : 0
    entry.sampleUsec = this.lastUsec
  }

  /** The running command begins to wait: its call is counted when the wait ends. */
  wait(): void {
    if (--this.calls === 0) this.entry = null
  }

  /** Counts a call that waited and ended without running again; `usec` is its measured time. */
  ended(entry: CommandEntry, usec: number): void {
    entry.usec += usec
    this.count(entry, usec, 1)
  }

  /** Enters `calls` calls into the histogram, each with its share of the time. */
  private count(entry: CommandEntry, usec: number, calls: number): void {
    if (!this.tracking) return
    entry.latency ??= new LatencyHistogram()
    entry.latency.add(usec, calls)
  }

  /** The turn's work begins: the time before it belongs to no command. */
  start(): void {
    this.since = this.clock.monotonicUs()
    this.unread += (this.since - this.stoppedAt) * OF_SILENCE
    if (this.unread >= CPU_READ_EVERY) this.readCpu()
    this.startedAt = this.since
  }

  /** The turn's work has ended; returns the microseconds that it took. */
  stop(): number {
    this.stoppedAt = this.clock.monotonicUs()
    this.unread += this.stoppedAt - this.since
    return this.stoppedAt - this.startedAt
  }

  /** Idle microseconds before this turn. */
  get silence(): number {
    return this.startedAt - this.stoppedAt
  }

  /** Returns the microseconds that commands took since the last call. */
  takeSpent(): number {
    const { spent } = this
    this.charge(null)
    this.spent = this.paid = 0
    return spent
  }

  /** A run that several clients share goes to the last of them, which evens out over many runs. */
  private charge(next: Client | null): void {
    if (this.payer !== null) {
      this.payer.usec += this.spent - this.paid
      this.paid = this.spent
    }
    this.payer = next
  }

  /**
   * The running command begins to run others: one right after the other (EXEC), or from a script. Returns the
   * time that `leave` needs.
   */
  enter(inScript: boolean): number {
    this.entry = null
    this.inScript = inScript
    this.cpuBeforeScript = this.cpuAt
    return this.since
  }

  /** The inner commands have run: their time counts as the outer command's too. */
  leave(entry: CommandEntry, since: number): void {
    this.settle()
    this.entry = entry
    this.calls = 1
    // The outer command's time will include all of this once more.
    if (!this.inScript) this.spent -= this.since - since
    else this.cpuAt = this.cpuBeforeScript
    this.inScript = false
    this.since = since
  }

  /** The outer command is suspended until the next `enter`. */
  pause(since: number): void {
    this.settle()
    const now = this.clock.monotonicUs()
    if (this.inScript) this.spent += now - since
    this.inScript = false
    this.since = now
  }

  /** Assigns the time since the last clock read to the calls made since then. */
  settle(): void {
    const entry = this.entry
    if (entry === null) return
    this.take(entry, this.calls, null, null)
    this.entry = null
  }

  /** Returns the processor time since the last reading. */
  private readCpu(): number {
    const before = this.cpuAt
    this.unread = 0
    if (this.clock.cpuUs === undefined) return Infinity
    this.cpuAt = this.clock.cpuUs()
    return this.cpuAt - before
  }

  private take(entry: CommandEntry, calls: number, client: Client | null, args: Args | null): void {
    const now = this.clock.monotonicUs()
    const usec = now - this.since
    this.since = now
    this.work = WORK_PER_LOOK
    entry.usec += usec
    this.spent += usec
    this.lastUsec = usec / calls
    this.unread += usec
    this.lastCpuUsec = this.unread < CPU_READ_EVERY ? this.lastUsec : Math.min(usec, this.readCpu()) / calls
    this.count(entry, usec / calls, calls)
    if (this.slowUsec >= 0 && usec >= this.slowUsec * calls) this.onSlow(entry, usec / calls, client, args)
  }
}
