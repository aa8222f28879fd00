/**
 * The configuration of a process: the values of all directives, loaded from lines, and read and changed like
 * CONFIG GET, SET and REWRITE do. It validates and stores them; the effects of a change are up to the
 * functions registered for it (change.ts).
 *
 * All text is latin1, one character per byte (see split-args.ts).
 *
 * Departs from Redis: setting an equal value has no effect, except for the files of TLS; several `save` lines
 * add up even after an `include`; memory values above 2^63 are rewritten unchanged.
 */

import { lowerCase } from '../bytes/ascii.ts'
import { assert } from '../bytes/assert.ts'
import { nameMatcher } from '../bytes/name-matcher.ts'
import {
  type Applier,
  applyAll,
  type Change,
  type Preparer,
  type Putter,
  prepareAll,
  Slot,
  setFailed,
} from './change.ts'
import { type Args, type Directive, lineArguments, Refusal, sameArgs } from './directive.ts'
import { ConfigError } from './error.ts'
import { isDeprecated, isFileOnly, isKeptByRewrite, refuseFileOnly } from './file-only.ts'
import { idleModuleLines, refuseStrayDirective } from './modules.ts'
import type { ConfigLine } from './parse.ts'
import { RewriteText } from './rewrite.ts'
import { quoteIfNeeded, utf8 } from './split-args.ts'

/** Applies a directive of a file as it is read; returns null, or the reason for a ConfigError. */
export type Reader = (args: Args) => string | null

/** The client that sent a CONFIG SET, and the state of the server. */
interface SetContext {
  /** Whether the client is connected through loopback or a unix socket. */
  readonly local: boolean
  readonly loading: boolean
}

const UNBALANCED = 'Unbalanced quotes in configuration line'
const FREE_CLIENT: SetContext = { local: true, loading: false }

export class ConfigStore {
  readonly #slots: Slot[] = []
  /** By name and alias, in the order of the table. */
  readonly #byName = new Map<string, Slot>()
  readonly #readers = new Map<string, Reader[]>()
  readonly #endChecks: (() => string | null)[] = [() => refuseStrayDirective(this.#fileOnly)]
  readonly #commits: (() => void)[] = []
  readonly #fileOnly = new Map<string, Args[]>()
  readonly #rewriters = new Map<string, () => readonly Args[]>()
  #tellIgnored: (name: string, reason: string) => void = () => {}
  /** Whether the values are those of a CONFIG SET that may still fail. */
  #tentative = false

  constructor(table: readonly Directive[]) {
    for (const directive of table) {
      const slot = new Slot(directive)
      this.#slots.push(slot)
      for (const name of [directive.name, ...directive.aliases]) {
        assert(!this.#byName.has(name), `one directive named ${name}`)
        this.#byName.set(name, slot)
      }
    }
  }

  #slot(name: string): Slot {
    const slot = this.#byName.get(name)
    if (slot === undefined) assert(false, `a directive named ${name}`)
    return slot
  }

  /** Whether a directive is `yes`. */
  bool(name: string): boolean {
    return this.#slot(name).value[0] === 'yes'
  }

  /** The value of a number, a size in bytes or a percentage (negative). Exact up to 2^53. */
  number(name: string): number {
    return this.#slot(name).number
  }

  /** The value in the format of CONFIG GET, latin1. */
  text(name: string): string {
    const { value } = this.#slot(name)
    return value.length === 1 ? value[0]! : value.join(' ')
  }

  /** The value's arguments, in latin1. A text that is not set is `['']`. */
  list(name: string): Args {
    return this.#slot(name).value
  }

  /** The value decoded as UTF-8: for paths and host names. */
  path(name: string): string {
    return utf8(this.text(name))
  }

  /** Whether a file, stdin or the command line contained the directive. */
  given(name: string): boolean {
    return this.#slot(name).given
  }

  /** Whether its value at the start came from a place that CONFIG REWRITE does not change. */
  givenElsewhere(name: string): boolean {
    return this.#slot(name).givenElsewhere
  }

  /** What the main file said at the start, if such a place overrides it. */
  overridden(name: string): Args | null {
    return this.#slot(name).overridden
  }

  has(name: string): boolean {
    return this.#byName.has(lowerCase(name))
  }

  /** Whether a value must not appear in logs; false for unknown names. */
  isSensitive(name: string): boolean {
    return this.#byName.get(lowerCase(name))?.directive.sensitive === true
  }

  /** The arguments of each line of a directive that is valid only in files: `user`, `rename-command`. */
  fileLines(name: string): readonly Args[] {
    return this.#fileOnly.get(name) ?? []
  }

  /** The directives without an effect here that differ from their defaults, each with the reason. */
  ignoredInUse(): { readonly name: string; readonly reason: string }[] {
    const found: { name: string; reason: string }[] = []
    for (const { directive, value } of this.#slots) {
      const { name, ignored } = directive
      if (ignored !== null && !sameArgs(value, directive.initial)) found.push({ name, reason: ignored })
    }
    return [...found, ...idleModuleLines(this.#fileOnly)]
  }

  /**
   * Registers a function that is called when CONFIG SET changes such a directive to a value other than its
   * default.
   */
  onIgnored(tell: (name: string, reason: string) => void): void {
    this.#tellIgnored = tell
  }

  /**
   * Registers the part of a change by CONFIG SET that can fail. It runs once per command and finds the new
   * values in the store, but not yet in what `onCommit` refreshes.
   * @param last for the one preparation that leaves traces: it runs when nothing else can fail
   */
  onPrepare(names: readonly string[], prepare: Preparer, { last = false } = {}): void {
    const preparation = { prepare, last }
    for (const name of names) this.#slot(name).preparations.push(preparation)
  }

  /**
   * Registers a function for changes by a CONFIG SET that has succeeded; if it is registered for several
   * names, it runs once per command.
   */
  onChange(names: string | readonly string[], applier: Applier): void {
    for (const name of typeof names === 'string' ? [names] : names) this.#slot(name).appliers.push(applier)
  }

  /**
   * Registers a function for a directive on which others depend (`dir`): it runs when its turn among the
   * pairs comes, before the functions of `onPrepare`, and again with the old value if the command fails.
   */
  onPut(name: string, putter: Putter): void {
    this.#slot(name).putters.push(putter)
  }

  /**
   * Registers a function that runs when a file's line with this directive is read: `dir`, `user`,
   * `rename-command`, or any in the table.
   */
  onRead(name: string, reader: Reader): void {
    const key = isFileOnly(name) ? name : this.#slot(name).directive.name
    const readers = this.#readers.get(key)
    if (readers === undefined) this.#readers.set(key, [reader])
    else readers.push(reader)
  }

  /** Registers a check of the whole configuration, made after all lines are loaded. */
  checkAtEnd(check: () => string | null): void {
    this.#endChecks.push(check)
  }

  /**
   * Registers a function that runs whenever values may have changed, before those of `onChange`; also at the
   * end of `load`.
   */
  onCommit(refresh: () => void): void {
    this.#commits.push(refresh)
  }

  /**
   * Stores a value that the process itself has determined (`dir`, `replicaof`), without validating or
   * applying it.
   */
  put(name: string, value: Args): void {
    this.#slot(name).put(value)
    if (!this.#tentative) this.#commit()
  }

  /**
   * Registers a function that returns the lines of a directive, or of `user`, for REWRITE: the arguments of
   * each.
   */
  rewriteValue(name: string, lines: () => readonly Args[]): void {
    this.#rewriters.set(name, lines)
  }

  #commit(): void {
    for (const refresh of this.#commits) refresh()
  }

  /**
   * Loads lines in order.
   * @throws ConfigError for the first invalid one; afterwards the store must not be used
   */
  load(lines: Iterable<ConfigLine>): void {
    const seen = new Set<Slot>()
    for (const line of lines) {
      const reason = this.#loadLine(line, seen)
      if (reason !== null) throw new ConfigError(line.place, reason)
    }
    for (const check of this.#endChecks) {
      const reason = check()
      if (reason !== null) throw new ConfigError(null, reason)
    }
    this.#commit()
  }

  #loadLine(line: ConfigLine, seen: Set<Slot>): string | null {
    if (line.argv === null) return UNBALANCED
    const name = line.argv[0]!
    const args = line.argv.slice(1)
    const slot = this.#byName.get(name)
    if (slot === undefined) return this.#loadFileOnly(name, args)
    const kind = slot.directive.kind
    if (!kind.many && args.length !== 1) return 'wrong number of arguments'
    const parts = lineArguments(kind, args)
    if (parts === null) return UNBALANCED
    const value = kind.parse(parts, slot.value, !seen.has(slot))
    if (value instanceof Refusal) return value.reason
    seen.add(slot)
    if (!line.isElsewhere) slot.overridden = null
    else if (slot.given && !slot.givenElsewhere) slot.overridden = slot.value
    slot.given = true
    slot.givenElsewhere = line.isElsewhere === true
    slot.put(value)
    return this.#read(slot.directive.name, value)
  }

  #loadFileOnly(name: string, args: Args): string | null {
    if (isDeprecated(name, args.length)) return null
    const refused = refuseFileOnly(name, args)
    if (refused !== null) return refused
    const lines = this.#fileOnly.get(name)
    if (lines === undefined) this.#fileOnly.set(name, [args])
    else lines.push(args)
    return this.#read(name, args)
  }

  #read(name: string, args: Args): string | null {
    for (const reader of this.#readers.get(name) ?? []) {
      const reason = reader(args)
      if (reason !== null) return reason
    }
    return null
  }

  /**
   * CONFIG GET: names and values that match any of the patterns, each once. For a name without `[*?` the
   * reply has the requested spelling, and includes hidden directives.
   */
  get(patterns: readonly string[]): [name: string, value: string][] {
    const found = new Map<string, [string, string]>()
    for (const pattern of patterns) {
      if (!/[*?[]/.test(pattern)) {
        const name = lowerCase(pattern)
        const slot = this.#byName.get(name)
        if (slot !== undefined && !found.has(name)) found.set(name, [pattern, slot.value.join(' ')])
        continue
      }
      const matches = nameMatcher(pattern, true)
      for (const [name, slot] of this.#byName) {
        if (matches(name) && !slot.directive.hidden && !found.has(name))
          found.set(name, [name, slot.value.join(' ')])
      }
    }
    return [...found.values()]
  }

  /**
   * CONFIG SET with any number of pairs, of which all or none are applied. Returns null, or the text of the
   * error reply with its code and without the leading `-`.
   */
  set(
    pairs: readonly (readonly [name: string, value: string])[],
    who: SetContext = FREE_CLIENT,
  ): string | null {
    const changes = this.#plan(pairs, who)
    if (typeof changes === 'string') return changes
    this.#tentative = true
    const prepared = prepareAll(changes)
    this.#tentative = false
    if (typeof prepared === 'string') return prepared
    this.#commit()
    for (const each of prepared) each.commit?.()
    applyAll(changes)
    this.#nameIgnored(changes)
    return null
  }

  /** Looks up every pair; returns the first error, except that a refusal while loading takes precedence. */
  #plan(pairs: readonly (readonly [string, string])[], who: SetContext): Change[] | string {
    const changes: Change[] = []
    for (const [typed, text] of pairs) {
      const name = lowerCase(typed)
      const slot = this.#byName.get(name)
      if (slot === undefined) return `ERR Unknown option or number of arguments for CONFIG SET - '${typed}'`
      const { directive } = slot
      if (directive.immutable) return setFailed(typed, "can't set immutable config")
      if (directive.protected && !this.allows('enable-protected-configs', who.local)) {
        return setFailed(typed, "can't set protected config")
      }
      if (who.loading && directive.denyLoading) return 'LOADING Redis is loading the dataset in memory'
      if (changes.some(change => change.name === name)) return setFailed(typed, 'duplicate parameter')
      changes.push({ name, slot, text, previous: slot.value })
    }
    return changes
  }

  /**
   * Whether a `no|yes|local` directive such as enable-debug-command allows a client; false if there is no
   * such directive.
   */
  allows(name: string, local: boolean): boolean {
    const value = this.#byName.get(name)?.value[0]
    return value === 'yes' || (value === 'local' && local)
  }

  #nameIgnored(changes: readonly Change[]): void {
    for (const { slot, previous } of changes) {
      const { name, ignored, initial } = slot.directive
      if (ignored === null || sameArgs(slot.value, previous) || sameArgs(slot.value, initial)) continue
      this.#tellIgnored(name, ignored)
    }
  }

  /**
   * CONFIG REWRITE: the new text for a file with the old text `old` (latin1, '' when there is none); with
   * `all`, includes directives at their defaults.
   */
  rewrite(old: string, all = false): string {
    const file = new RewriteText(old, argv => {
      const name = argv[0]!
      return this.#byName.get(name)?.directive.name ?? (isKeptByRewrite(name) ? name : null)
    })
    for (const { directive, value } of this.#slots) {
      const { name } = directive
      if (this.#rewriters.has(name)) continue
      file.settle(name)
      for (const line of directive.kind.lines(value, directive.initial)) {
        file.put(name, `${name} ${line.text}`, all || line.force)
      }
    }
    for (const [name, lines] of this.#rewriters) {
      file.settle(name)
      for (const args of lines()) file.put(name, [name, ...args.map(quoteIfNeeded)].join(' '), true)
    }
    return file.text()
  }
}

/** The log line for a directive without an effect. */
export function withoutEffect(name: string, reason: string): string {
  return `The directive ${name} is accepted and has no effect: ${reason}`
}
