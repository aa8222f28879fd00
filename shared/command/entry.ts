/**
 * A command as the dispatcher uses it: everything needed for each call, computed once from the definition, in
 * one hidden class, with the statistics of its calls.
 */
import { lowerCase, upperCase } from '../bytes/ascii.ts'
import type { Args } from '../resp/args.ts'
import { categories, categoryBit } from './categories.ts'
import type { Command, CommandFlag } from './command.ts'
import { KeyFinder } from './keys.ts'
import type { LatencyHistogram } from './latency-histogram.ts'
import type { Route } from './route.ts'

/** One bit per flag, so that several flags are checked in one test. */
export const flagBit: Record<CommandFlag, number> = {
  write: 1 << 0,
  readonly: 1 << 1,
  denyoom: 1 << 2,
  admin: 1 << 3,
  pubsub: 1 << 4,
  noscript: 1 << 5,
  blocking: 1 << 6,
  loading: 1 << 7,
  stale: 1 << 8,
  skip_monitor: 1 << 9,
  skip_slowlog: 1 << 10,
  asking: 1 << 11,
  fast: 1 << 12,
  no_auth: 1 << 13,
  sentinel: 1 << 14,
  only_sentinel: 1 << 15,
  no_mandatory_keys: 1 << 16,
  protected: 1 << 17,
  no_async_loading: 1 << 18,
  no_multi: 1 << 19,
  movablekeys: 1 << 20,
  allow_busy: 1 << 21,
  may_replicate: 1 << 22,
  touches_arbitrary_keys: 1 << 23,
  shows_data: 1 << 24,
  moves_keys: 1 << 25,
}

/** The flags of commands that may read data. Those that run scripts have `no_mandatory_keys`. */
export const READS: number = flagBit.readonly | flagBit.no_mandatory_keys | flagBit.shows_data

/** Every command has this bit, so that a test against all bits also matches one without flags (WAIT). */
const COMMAND_BIT = 1 << 29

// biome-ignore lint/suspicious/noExplicitAny: the table is handed the context type by its owner.
export type Run = (ctx: any, args: Args) => void

export class CommandEntry {
  /** In lower case, including the container: `set`, `config|get`. */
  readonly name: string
  readonly arity: number
  /** Sum of `flagBit`s, and `COMMAND_BIT`. */
  readonly flags: number
  /** See `Command`; also true of commands that block. */
  readonly usesHeap: boolean
  /** The journal wraps some. */
  run: Run | null
  readonly keys: KeyFinder
  /** Null if its definition does not say. */
  readonly route: Route | null
  // biome-ignore lint/suspicious/noExplicitAny: as above.
  readonly definition: Command<any>
  readonly parent: CommandEntry | null
  /** Subcommands by lower-case name. */
  readonly subcommands: Map<string, CommandEntry> | null
  private readonly byKeyword: Map<string, CommandEntry> | null
  /** Statistics, for INFO commandstats. */
  calls: number
  usec: number
  rejected: number
  failed: number
  /**
   * Number of further calls by scripts that are not timed, but counted with the duration of the last timed
   * one.
   */
  untimed: number
  sampleUsec: number
  /** The distribution of its calls' durations; null before the first. */
  latency: LatencyHistogram | null
  private knownCategories = 0

  // biome-ignore lint/suspicious/noExplicitAny: as above.
  constructor(definition: Command<any>, parent: CommandEntry | null) {
    const own = lowerCase(definition.name)
    this.name = parent === null ? own : `${parent.name}|${own}`
    this.arity = definition.arity
    let flags = COMMAND_BIT
    for (const flag of definition.flags) flags |= flagBit[flag]
    this.flags = flags
    this.usesHeap = definition.usesHeap !== undefined || (flags & flagBit.blocking) !== 0
    this.run = definition.run ?? null
    this.keys = new KeyFinder(definition.keys, definition.getKeys)
    this.route = definition.route ?? (this.keys.any ? 'keys' : usualRoute(definition, parent))
    this.definition = definition
    this.parent = parent
    this.calls = 0
    this.usec = 0
    this.rejected = 0
    this.failed = 0
    this.untimed = 0
    this.sampleUsec = 0
    this.latency = null
    this.subcommands = definition.subcommands
      ? new Map(definition.subcommands.map(sub => [lowerCase(sub.name), new CommandEntry(sub, this)]))
      : null
    this.byKeyword =
      this.subcommands && new Map([...this.subcommands].map(([name, sub]) => [upperCase(name), sub]))
  }

  /** The subcommand that a request names, or null; itself if it has none, or the request ends here. */
  resolve(args: Args): CommandEntry | null {
    if (this.byKeyword === null || args.argc < 2) return this
    const word = args.keyword(1)
    // Unlike a keyword, a name does not end at a zero byte.
    return word.length === args.len[1] ? (this.byKeyword.get(word) ?? null) : null
  }

  /** Sum of the `categoryBit`s of its ACL categories. */
  get categoryBits(): number {
    this.knownCategories ||= categories(this.definition).reduce((bits, name) => bits | categoryBit(name), 0)
    return this.knownCategories
  }

  /** Resets the statistics (CONFIG RESETSTAT). */
  resetStats(): void {
    this.calls = 0
    this.usec = 0
    this.rejected = 0
    this.failed = 0
    this.latency = null
  }

  /** Whether its arity allows a request of so many words. */
  takes(argc: number): boolean {
    return this.arity > 0 ? argc === this.arity : argc >= -this.arity
  }
}

/** Any shard can show the help, or say that a subcommand is missing. */
function usualRoute({ name, run }: Command<never>, parent: CommandEntry | null): Route | null {
  if (name === 'HELP' || run === undefined) return 'any'
  return parent?.route === 'node' ? 'node' : null
}
