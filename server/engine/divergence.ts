/**
 * What follows when a command from our primary, or from the append only file, fails here. It succeeded where
 * it came from, so a replica's data then differs from its primary's. Redis logs that and goes on
 * acknowledging. Here the replica has *diverged*: it drops its link at that command, cannot be promoted,
 * and stays so, also across restarts, until a full sync has replaced its data.
 *
 * Two kinds of failure are no divergence, because the operator has asked for them: those that the local
 * writes of a writable replica can cause, and those about keys of types that are skipped.
 */

import { lowerCase } from '../../shared/bytes/ascii.ts'
import type { Clients } from '../../shared/client/clients.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import type { ConfigStore } from '../../shared/config/store.ts'
import type { Log } from '../../shared/ports/log.ts'
import type { Args } from '../../shared/resp/args.ts'
import { errors } from '../../shared/resp/errors.ts'
import type { Settings } from '../config/settings.ts'
import type { Keyspace } from '../keyspace/keyspace.ts'
import type { Authority } from './authority.ts'
import type { Damage } from './damage.ts'
import { isOfModule, targetOfSkipped } from './skipped-commands.ts'
import type { Stats } from './stats.ts'

/** The server, as far as this file needs it. */
interface Server {
  readonly authority: Authority
  readonly clients: Clients
  readonly damage: Damage
  readonly keyspace: Keyspace
  readonly logger: Log
  readonly settings: Settings
  readonly stats: Stats
  readonly store: ConfigStore
}

type Source = 'primary' | 'file'

const OUTVOTED =
  'MASTERDOWN The data of this replica differs from the majority; "holdfast verify --repair" replaces it.'
const NAME_MAX = 64
/** An argument that an error repeats is recognised by this many bytes. */
const ECHO_BYTES = 16
/** Errors that repeat nothing. */
const FIXED: ReadonlySet<string> = new Set(Object.values(errors))

/** The beginnings of errors that depend on what a key holds, and not on the form of the request. */
const ABOUT_DATA: readonly string[] = [
  'WRONGTYPE ',
  'INVALIDOBJ ',
  'NOGROUP ',
  'BUSYGROUP ',
  'BUSYKEY ',
  errors.noSuchKey,
  errors.notInteger,
  errors.notFloat,
  errors.indexOutOfRange,
  errors.overflow,
  errors.stringTooLong,
  'ERR hash value is not ',
  'ERR resulting score is not a number',
  'ERR One or more scores ',
  'ERR The ID specified in XADD is equal or smaller',
  'ERR The ID specified in XSETID is smaller',
  'ERR The entries_added specified in XSETID is smaller',
  'ERR The XGROUP subcommand requires the key to exist',
]

export class Divergence {
  /** The command that the replica could not apply; null while its data is its primary's. */
  command: string | null = null
  /** A comparison has found that a majority of the members has other data (server/verify). */
  isOutvoted = false
  /** Set by replication: the data no longer matches its replication ID and offset. */
  onBegin: () => void = () => {}
  private onEnd: (() => void) | undefined
  private readonly server: Server

  constructor(server: Server) {
    this.server = server
  }

  /** Whether a command that we do not know is left out, and counted. */
  skipsUnknown(args: Args): boolean {
    const { stats, store } = this.server
    const skips = store.bool('skip-unsupported-keys') && isOfModule(args)
    if (skips) stats.skippedCommands++
    return skips
  }

  /** The same for a command that has failed. What its target held is deleted, as it is at the source. */
  skipsFailed(entry: CommandEntry, args: Args, error: string): boolean {
    const { clients, keyspace, stats, store } = this.server
    const at = store.bool('skip-unsupported-keys') ? targetOfSkipped(entry, error) : 0
    if (at === 0) return false
    stats.skippedCommands++
    const db = keyspace.databases[clients.current!.db]!
    if (db.write(args, at) === 0) return true
    db.remove()
    keyspace.state.events.touched(db.index, args.buf, args.off[at]!, args.len[at]!)
    return true
  }

  /** A command has replied `error`; `entry` is null when there is no such command. */
  failed(source: Source, entry: CommandEntry | null, args: Args, error: string): void {
    const { keyspace, logger, settings, stats } = this.server
    if (entry !== null && this.skipsFailed(entry, args, error)) return
    const name = entry?.name ?? nameOf(args.text(0, NAME_MAX))
    const who =
      source === 'primary'
        ? 'This replica is sending an error to its master'
        : 'This server is sending an error to its AOF-loading-client'
    stats.unexpectedErrors++
    logger.warning(
      `== CRITICAL == ${who}: '${withoutData(error, args)}' after processing the command '${name}'`,
    )
    const isLocal = !settings.replicaReadOnly && ABOUT_DATA.some(start => error.startsWith(start))
    if (keyspace.state.isReplica && !isLocal) this.begin(name)
  }

  /** From now on the data counts as different from the primary's. The first reason is kept. */
  begin(command: string): void {
    if (this.command !== null) return
    this.command = command
    this.server.stats.divergences++
    this.server.logger.warning(
      'This replica has diverged from its master. It acknowledges nothing and cannot be promoted until a ' +
        'full resynchronization has replaced its data.',
    )
    this.onBegin()
  }

  /** The start has found damage. That is a divergence in either role, and no client gets the data. */
  withhold(onEnd?: () => void): void {
    this.server.damage.withholdsData = true
    this.command = 'damaged-file'
    this.onEnd = onEnd
    this.server.authority.review()
    this.onBegin()
  }

  /** The file that the data was loaded from says that it had diverged at `command`. */
  restore(command: string): void {
    const { keyspace, logger } = this.server
    const name = nameOf(command)
    logger.warning(
      `The data was saved by a replica that could not apply the command '${name}' of its master.`,
    )
    if (keyspace.state.isReplica) this.begin(name)
  }

  /** The data was replaced by the primary's, or has become that of a primary. */
  end(): void {
    this.command = null
    if (this.server.damage.withholdsData) this.onEnd?.()
    this.server.damage.withholdsData = false
    this.server.authority.review()
  }

  /** Whether propagation-error-behavior ends the process for a failure. As in Redis, no writable replica. */
  panics(source: Source): boolean {
    const { settings, store } = this.server
    const behavior = store.text('propagation-error-behavior')
    return source === 'file' ? behavior === 'panic' : behavior !== 'ignore' && settings.replicaReadOnly
  }

  /** The error for a read on this replica, or null. */
  readRefused(): string | null {
    return this.isOutvoted && !this.server.store.bool('replica-promote-diverged') ? OUTVOTED : null
  }

  /** The error for a promotion, or null when this server may become a primary. */
  promotionRefused(): string | null {
    if (this.command === null || this.server.store.bool('replica-promote-diverged')) return null
    const cause = this.server.damage.withholdsData
      ? 'has started on damaged files'
      : `could not apply the command '${this.command}' of its master`
    return (
      `ERR This replica ${cause}, so its data differs. ` +
      'Wait for a full resynchronization, or set replica-promote-diverged to yes to promote it as it is.'
    )
  }
}

/** A name that is safe in INFO, in a label and in a line of a file. */
function nameOf(text: string): string {
  return lowerCase(text.slice(0, NAME_MAX)).replace(/[^a-z0-9_.|-]/g, '?') || '?'
}

/** An error as Redis logs it, but only up to where it begins to repeat keys or values. */
function withoutData(error: string, args: Args): string {
  let text = error.startsWith('ERR ') ? error.slice(4) : `-${error}`
  const quote = text.search(/['":]|[^\x20-\x7e]/)
  if (quote >= 0) text = text.slice(0, quote)
  if (!FIXED.has(error)) {
    for (let i = 1; i < args.argc; i++) {
      const at = args.len[i] === 0 ? -1 : echoAt(text, args.text(i, ECHO_BYTES))
      if (at >= 0) text = text.slice(0, at)
    }
  }
  return text.replace(/ +$/, '')
}

/** Where words of `text` repeat `argument`, or -1; `text` may end inside it. */
function echoAt(text: string, argument: string): number {
  for (let at = text.indexOf(' '); at >= 0; at = text.indexOf(' ', at + 1)) {
    const rest = text.slice(at + 1)
    const whole =
      argument.length === ECHO_BYTES ? rest.startsWith(argument) : `${rest} `.startsWith(`${argument} `)
    if (whole || argument.startsWith(rest)) return at
  }
  return -1
}
