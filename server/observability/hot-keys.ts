/**
 * HOTKEYS: while a session runs, finds the keys that take the most command time and the most bytes of
 * requests and replies. A command's time is shared evenly among its keys. Without a session it costs nothing
 * (`CallObserver`); during one, each call is timed by itself and its keys are counted in sketches that have
 * ten counters for each key to be shown.
 */
import type { CommandEntry } from '../../shared/command/entry.ts'
import { FoundKeys } from '../../shared/command/found-keys.ts'
import type { Random } from '../../shared/ports/random.ts'
import type { Args } from '../../shared/resp/args.ts'
import { SpaceSaving } from './space-saving.ts'

const COUNTERS_PER_KEY = 10
/** Longer keys count in the totals only, which bounds a sketch in bytes too. */
const KEY_MAX = 65_536

export interface HotKeysOptions {
  readonly cpu: boolean
  readonly net: boolean
  /** Calls are counted too, and only those of clients. Redis has no such option. */
  readonly calls: boolean
  /** How many keys are shown. */
  readonly count: number
  /** Milliseconds; 0: until it is stopped. */
  readonly durationMs: number
  /** One in this many calls is counted. */
  readonly sampleRatio: number
}

const found = new FoundKeys()

/** One counting session, running or stopped. */
export class HotKeysSession {
  readonly options: HotKeysOptions
  /** Wall-clock ms. */
  readonly startedAt: number
  /** Duration in ms; 0 while the session runs. */
  lasted = 0
  active = true
  /** Totals over all calls with keys, sampled or not. */
  usec = 0
  netBytes = 0
  /** Bytes counted for keys. */
  countedBytes = 0
  /** A call counts once for each of its keys. */
  countedCalls = 0
  readonly calls: SpaceSaving
  readonly cpu: SpaceSaving
  readonly net: SpaceSaving
  /** CPU seconds that the process had used before the session. */
  readonly cpuUser: number
  readonly cpuSystem: number

  constructor(options: HotKeysOptions, now: number, cpuUser: number, cpuSystem: number) {
    this.options = options
    this.startedAt = now
    this.cpu = new SpaceSaving(COUNTERS_PER_KEY * options.count)
    this.net = new SpaceSaving(COUNTERS_PER_KEY * options.count)
    this.calls = new SpaceSaving(COUNTERS_PER_KEY * options.count)
    this.cpuUser = cpuUser
    this.cpuSystem = cpuSystem
  }

  /** Duration in ms, up to `now` or to the session's end. */
  duration(now: number): number {
    return this.active ? now - this.startedAt : this.lasted
  }
}

export class HotKeys {
  /** Called when a session begins or ends. */
  onSwitched: () => void = () => {}
  private readonly random: Random
  private session: HotKeysSession | null = null

  constructor(random: Random) {
    this.random = random
  }

  get active(): boolean {
    return this.session?.active === true
  }

  /** The last session, ended here if its time is over; null when there was none. */
  current(now: number): HotKeysSession | null {
    const { session } = this
    if (session?.active && this.isOver(session, now)) this.end(session, session.options.durationMs)
    return session
  }

  private isOver({ options, startedAt }: HotKeysSession, now: number): boolean {
    return options.durationMs > 0 && now - startedAt >= options.durationMs
  }

  start(session: HotKeysSession): void {
    this.session = session
    this.onSwitched()
  }

  /** Stops the session; false when none is running. */
  stop(now: number): boolean {
    const session = this.current(now)
    if (session === null || !session.active) return false
    this.end(session, now - session.startedAt)
    return true
  }

  private end(session: HotKeysSession, lasted: number): void {
    session.active = false
    session.lasted = lasted
    this.onSwitched()
  }

  forget(): void {
    this.session = null
  }

  /** Counts a call that has ended, with its time and bytes. */
  count(
    entry: CommandEntry,
    args: Args,
    usec: number,
    bytes: number,
    now: number,
    isReplicated: boolean,
  ): void {
    const session = this.current(now)
    if (session === null || !session.active || (isReplicated && session.options.calls)) return
    entry.keys.find(args, found)
    if (found.count === 0) return
    const { options } = session
    session.usec += Math.round(usec)
    session.netBytes += bytes
    if (options.sampleRatio > 1 && this.random.below(options.sampleRatio) !== 0) return
    const usecOfKey = Math.floor(Math.round(usec) / found.count)
    const bytesOfKey = Math.floor(bytes / found.count)
    for (let i = 0; i < found.count; i++) {
      const at = found.at[i]!
      if (args.len[at]! > KEY_MAX) continue
      const key = args.text(at)
      if (options.cpu) session.cpu.add(key, usecOfKey)
      if (options.net) session.net.add(key, bytesOfKey)
      if (options.calls) session.calls.add(key, 1)
      session.countedCalls++
      session.countedBytes += bytesOfKey
    }
  }
}
