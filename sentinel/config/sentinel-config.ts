/**
 * Reads a sentinel's configuration: general directives go to a store; the `sentinel ...` lines are collected
 * for the core, which needs all of them before it interprets them in an order of its own. These and the
 * `user` lines are what a sentinel changes itself, so a state file may contain newer ones.
 */

import { ConfigError } from '../../shared/config/error.ts'
import type { ConfigLine } from '../../shared/config/parse.ts'
import { ConfigStore } from '../../shared/config/store.ts'
import type { LogLevel } from '../../shared/ports/log.ts'
import { type Directive, loadDirectives } from '../core/admin/config-load.ts'
import type { SentinelState } from '../core/types.ts'
import { sentinelDirectives } from './directives.ts'
import { isAboutTls } from './rewrite.ts'
import { mergeSaved, type SavedState, type StateLine } from './saved-state.ts'

const NOWHERE = { file: '', line: 0, text: '' }
const NO_NAME_CHECK =
  'sentinel tls-verify-hostnames yes is not supported, and not ignored: every certificate of the CA would ' +
  'be accepted. Give the nodes a CA of their own'

export class SentinelConfig {
  readonly store: ConfigStore
  /** The `sentinel` and `user` lines of the configuration. */
  private readonly lines: StateLine[]
  /** The lines that apply after merging with a state file. */
  private merged: readonly StateLine[]

  constructor() {
    this.store = new ConfigStore(sentinelDirectives)
    this.lines = []
    this.merged = this.lines
    this.store.checkAtEnd(() =>
      this.store.bool('tls-verify-hostnames') && this.store.bool('tls-replication') ? NO_NAME_CHECK : null,
    )
  }

  /** The `sentinel` lines that apply, without the word `sentinel`. */
  get directives(): Directive[] {
    // The line number in an included file is not unique, but the index is, so it is used instead.
    return this.merged.flatMap(({ argv, place }, i) =>
      argv[0] === 'sentinel' ? [{ args: argv.slice(1), line: i, text: place.text }] : [],
    )
  }

  /** The lines of the configuration that a state file stores, including the log level. */
  get configured(): string[] {
    return [...this.lines.map(({ place }) => place.text), `loglevel ${this.store.text('loglevel')}`]
  }

  /**
   * Loads lines in order.
   * @throws ConfigError for the first invalid general directive
   */
  load(lines: Iterable<ConfigLine>): void {
    this.store.load(this.general(lines))
  }

  private *general(lines: Iterable<ConfigLine>): Generator<ConfigLine, void, undefined> {
    for (const line of lines) {
      if (line.argv?.[0] !== 'sentinel' && line.argv?.[0] !== 'user') {
        yield line
        continue
      }
      if (isAboutTls(line.argv)) {
        yield { ...line, argv: ['tls-verify-hostnames', ...line.argv.slice(2)] }
        continue
      }
      // The word alone tells redis-server to become a sentinel (`--sentinel`).
      if (line.argv.length === 1) continue
      // The line number in an included file is not unique, but the index in `places` is, so it is used
      // instead.
      this.lines.push({ argv: line.argv, place: line.place })
    }
  }

  /** Merges a state file; see saved-state.ts. Returns the log level if it was changed. */
  restore(saved: SavedState): LogLevel | null {
    const level = { argv: ['loglevel', this.store.text('loglevel')], place: NOWHERE }
    const merged = mergeSaved([...this.lines, level], saved)
    const kept = merged.find(({ argv }) => argv[0] === 'loglevel')
    this.merged = merged.filter(line => line !== kept)
    if (kept === undefined || kept === level) return null
    this.store.load([kept])
    return this.store.text('loglevel') as LogLevel
  }

  /**
   * Applies the `sentinel` lines to the core's state, and passes the `user` lines to the store.
   * @throws ConfigError for the first invalid line
   */
  apply(state: SentinelState, now: number): void {
    this.store.load(this.merged.filter(({ argv }) => argv[0] === 'user'))
    const error = loadDirectives(state, this.directives, now)
    if (error !== null) throw new ConfigError(this.merged[error.line]!.place, error.reason)
  }
}
