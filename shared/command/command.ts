/**
 * The form of a command: one plain object per command, checked by `command()`, from which arity, flags, key
 * positions, ACL categories and documentation all come. Subcommands have the same form. A server reads
 * the documentation only through `withDocs`.
 */
import type { Args } from '../resp/args.ts'
import type { FoundKeys, KeyFlag } from './found-keys.ts'
import type { Route } from './route.ts'

export type CommandGroup =
  | 'string'
  | 'generic'
  | 'connection'
  | 'server'
  | 'transactions'
  | 'pubsub'
  | 'list'
  | 'hash'
  | 'set'
  | 'sorted-set'
  | 'stream'
  | 'array'
  | 'json'
  | 'search'
  /** Redis's group for vector sets. */
  | 'module'
  | 'bf'
  | 'cf'
  | 'cms'
  | 'topk'
  | 'tdigest'
  | 'timeseries'
  | 'bitmap'
  | 'hyperloglog'
  | 'geo'
  | 'scripting'
  | 'cluster'
  | 'sentinel'

/** Redis's command flags with the names of COMMAND INFO, but with underscores. */
export type CommandFlag =
  | 'write'
  | 'readonly'
  | 'denyoom'
  | 'admin'
  | 'pubsub'
  | 'noscript'
  | 'blocking'
  | 'loading'
  | 'stale'
  | 'skip_monitor'
  | 'skip_slowlog'
  | 'asking'
  | 'fast'
  | 'no_auth'
  | 'sentinel'
  | 'only_sentinel'
  | 'no_mandatory_keys'
  | 'protected'
  | 'no_async_loading'
  | 'no_multi'
  | 'movablekeys'
  | 'allow_busy'
  | 'may_replicate'
  | 'touches_arbitrary_keys'
  /** Our own, and not in COMMAND INFO: its reply shows data, although Redis does not call it `readonly`. */
  | 'shows_data'
  /** Our own too: it takes keys to another server, and changes no value. */
  | 'moves_keys'

/**
 * Positions of keys: they begin at an index or after a keyword, followed by a range or a counted list; or the
 * spec is incomplete, because no rule can describe them.
 */
export type KeySpec = {
  flags: KeyFlag[]
  begin: { index: number } | { keyword: string; startFrom: number } | 'unknown'
  /** `last` is relative to the first key (negative: from the end), as in COMMAND DOCS. */
  find:
    | { last: number; step: number; limit: number }
    | { countAt: number; firstAt: number; step: number }
    | 'unknown'
  notes?: string
}

/** Adds the keys of a request to `found`; false for an invalid request. */
export type GetKeys = (args: Args, found: FoundKeys) => boolean

/** One command; `C` is the context that the process passes to `run`. */
export type Command<C> = {
  /** In upper case; for a subcommand only its own name: `GET` of `CONFIG GET`. */
  name: string
  group: CommandGroup
  since: string
  /** Number of arguments, including the name; negative: at least that many. */
  arity: number
  /** For COMMAND DOCS, HELP and docs/commands.md. */
  summary: string
  /** Finding a key, copying one element, and any work on a packed collection count as O(1). */
  complexity?: string
  /** The arguments in the notation of `syntax.ts`; COMMAND DOCS derives its argument tree from it. */
  syntax?: string
  /** The arguments as HELP shows them, where `syntax` is missing or too long to read. */
  usage?: string
  /** Lines that HELP shows below the summary of a subcommand. */
  details?: string[]
  flags: CommandFlag[]
  /** ACL categories besides those derived from flags and group, with the at sign: `@keyspace`. */
  categories?: string[]
  tips?: string[]
  /** Needed without `keys`. Subcommands take `node` from their container unless they say otherwise. */
  route?: Route
  history?: [version: string, change: string][]
  /** Not meant for users; COMMAND DOCS calls it `syscmd`. */
  system?: true
  /**
   * It keeps objects on JavaScript's heap, so it is refused when that is full. With `names`, its connection
   * keeps the arguments, which maxmemory limits too.
   */
  usesHeap?: true | 'names'
  deprecated?: { since: string; replacedBy: string }
  keys?: KeySpec[]
  /** For keys that the specs cannot describe (SORT ... STORE), or whose use varies (SET ... GET). */
  getKeys?: GetKeys
  subcommands?: Command<C>[]
  /** Runs the command. Not needed for a container that only has subcommands. */
  run?: (ctx: C, args: Args) => void
}

/** Checks a command's form at compile time and keeps its literal types. */
export function command<C>(definition: Command<C>): Command<C> {
  return definition
}

/** The most common key spec: one key at argument 1. */
export function oneKey(...flags: KeyFlag[]): KeySpec[] {
  return [{ flags, begin: { index: 1 }, find: { last: 0, step: 1, limit: 0 } }]
}

/** A number of keys at argument `index`, followed by the keys. */
export function countedKeys(index: number, ...flags: KeyFlag[]): KeySpec[] {
  return [{ flags, begin: { index }, find: { countAt: 0, firstAt: 1, step: 1 } }]
}

/** Keys from argument `index` to the last, each `step`-th argument. */
export function manyKeys(index: number, step: number, ...flags: KeyFlag[]): KeySpec[] {
  return [{ flags, begin: { index }, find: { last: -1, step, limit: 0 } }]
}
