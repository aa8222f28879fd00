/**
 * The entries of SLOWLOG and COMMANDLOG: the latest commands that took long, or had a large request or a
 * large reply. Arguments are cut to a bounded length.
 */
import type { Client } from '../../shared/client/client.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import type { Args } from '../../shared/resp/args.ts'
import { visibleArg } from './redact.ts'

/** How many arguments an entry keeps, and how many bytes of each. */
type EntryLimits = { readonly args: number; readonly bytes: number }

const USUAL_LIMITS: EntryLimits = { args: 32, bytes: 128 }

/** A call as a log shows it. */
type SeenCall = {
  /** Unix time, seconds. */
  at: number
  /** latin1. */
  args: string[]
  addr: string
  name: string
}

export type LoggedCall = SeenCall & {
  id: number
  /** Microseconds, or bytes. */
  value: number
}

/** A call that was slow by its own work, and not because it had to wait for a processor. */
export type CostlyCall = LoggedCall & { command: string; ownUsec: number }

/** Less work cannot be told from that of the calls before it. */
const COSTLY_USEC = 1000
const COSTLY_MAX = 128
const RECENT_S = 3600

/** `client` and `args` are null for a call whose request is no longer available. */
export function seenCall(
  entry: CommandEntry,
  client: Client | null,
  args: Args | null,
  now: number,
  limits = USUAL_LIMITS,
): SeenCall {
  return {
    at: Math.floor(now / 1000),
    args: args === null ? entry.name.split('|') : trimmed(entry, args, limits),
    addr: client?.addr ?? '',
    name: client?.name ?? '',
  }
}

export class CallLog {
  /** Newest first. */
  readonly entries: LoggedCall[] = []
  /** The most entries that are kept. */
  limit = 128
  /** Calls of at least this value are logged; negative: no call is. */
  threshold = -1
  /** ID of the newest entry, kept across resets; -1 before the first. */
  lastId = -1
  lastValue = 0

  configure(threshold: number, limit: number): void {
    this.threshold = threshold
    this.limit = limit
    this.trim()
  }

  /** The smallest value that is logged; Infinity when no call is. */
  get least(): number {
    return this.threshold < 0 || this.limit === 0 ? Infinity : this.threshold
  }

  add(value: number, seen: SeenCall): void {
    this.lastId++
    this.lastValue = Math.round(value)
    this.entries.unshift({ id: this.lastId, value: this.lastValue, ...seen })
    this.trim()
  }

  reset(): void {
    this.entries.length = 0
  }

  private trim(): void {
    if (this.entries.length > this.limit) this.entries.length = this.limit
  }
}

class SlowLog extends CallLog {
  /** Newest first. No flood of other commands, or of lesser calls, pushes one of the last hour out. */
  readonly costly: CostlyCall[] = []

  blameLatest(command: string, ownUsec: number): void {
    if (ownUsec < COSTLY_USEC) return
    const { costly } = this
    const latest = { ...this.entries[0]!, command, ownUsec: Math.round(ownUsec) }
    if (costly.unshift(latest) <= COSTLY_MAX) return
    if (latest.at - costly.at(-1)!.at >= RECENT_S) return void costly.pop()
    const commonest = Map.groupBy(costly, call => call.command)
      .values()
      .reduce((a, b) => (b.length > a.length ? b : a))
    const least = commonest.reduce((a, b) => (b.ownUsec <= a.ownUsec ? b : a))
    costly.splice(costly.indexOf(least), 1)
  }

  override reset(): void {
    super.reset()
    this.costly.length = 0
  }
}

/** The three logs of a server, by COMMANDLOG's names for them. */
export class CallLogs {
  readonly slow = new SlowLog()
  readonly largeRequest = new CallLog()
  readonly largeReply = new CallLog()
}

/** Copies only the text that is kept: a slice of a huge argument's text would keep all of it alive. */
function trimmed(entry: CommandEntry, args: Args, limits: EntryLimits): string[] {
  const kept = args.argc > limits.args ? limits.args - 1 : args.argc
  const shown: string[] = []
  for (let i = 0; i < kept; i++) {
    const word = visibleArg(entry, args, i, limits.bytes)
    const rest = args.len[i]! - limits.bytes
    shown.push(rest > 0 && word.length === limits.bytes ? `${word}... (${rest} more bytes)` : word)
  }
  if (kept < args.argc) shown.push(`... (${args.argc - kept} more arguments)`)
  return shown
}
