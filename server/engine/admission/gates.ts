/**
 * The longer of a request's two paths to its command: it makes every check in Redis's order; then the request
 * runs, is queued (MULTI) or is postponed (CLIENT PAUSE). `closed` holds the command flags that any check
 * might currently refuse; a request without them takes the short path and is not checked, unless memory is
 * over maxmemory. The gates listen to everything that `closed` depends on.
 */

import { type Client, clientState } from '../../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { evictionPolicy } from '../import-mode.ts'
import type { Server } from '../server.ts'
import { endTransaction } from '../transaction.ts'
import type { AdmissionState } from './admission-state.ts'
import { Checks } from './checks.ts'
import { demandsOf, type OwnDemands } from './demands.ts'
import { Grown } from './grown.ts'
import { HEAP_FULL } from './heap-room.ts'
import { ScriptChecks } from './script-checks.ts'
import { SoleWriter } from './sole-writer.ts'

/**
 * While memory is farther below maxmemory than this, requests skip the comparison. Logs and buffers cannot
 * grow by as much in one turn.
 */
const MEMORY_MARGIN = 4 << 20

/** `throttle` is `postpone` for a client that has to slow down. */
export type Verdict = 'run' | 'queue' | 'postpone' | 'throttle' | { error: string }

/** The check of quorum writes (server/quorum/admission.ts). */
export interface QuorumCheck {
  /** Flags of the commands that it has to see. */
  readonly flags: number
  /** In a cluster: the role has changed, and requests wait until the bus knows where to send them. */
  readonly awaitsRole: boolean
  turn(): void
  /** Null if the request may go on. */
  check(client: Client, entry: CommandEntry, args: Args, flags: number): Verdict | null
  /** A script calls that command. */
  called(client: Client, entry: CommandEntry, args: Args): void
  /** The running request may keep this server from its other work for long. */
  mayStall(): void
  writesRefused(): string | null
}

export class Gates {
  /** Flags of commands that must be checked; -1 for all commands. */
  closed: number
  /** Bytes used in the arena from which maxmemory is near, and whether they have been reached. */
  private memoryMark: number
  private nearLimit: boolean
  readonly checks: Checks
  readonly scripts: ScriptChecks
  readonly grown: Grown
  /** The demands of one request; scripting replaces this function, because scripts declare their own. */
  ownDemands: OwnDemands
  readonly admission: AdmissionState
  /** Null without quorum writes; see `setQuorum`. */
  quorum: QuorumCheck | null
  /** Whether the server is loading, fenced or a replica, as its authority has last told. */
  private checksAll: boolean
  private readonly server: Server

  constructor(server: Server, admission: AdmissionState) {
    this.closed = flagBit.protected
    this.memoryMark = Number.POSITIVE_INFINITY
    this.nearLimit = false
    this.checks = new Checks(server, admission, new SoleWriter(server, () => this.refresh()))
    this.scripts = new ScriptChecks(server, admission, this.checks)
    this.grown = new Grown(server, () => this.refresh())
    this.ownDemands = entry => entry.flags
    this.server = server
    this.admission = admission
    this.quorum = null
    this.checksAll = false
    server.heapRoom.isMemoryFull = () => this.checks.full
    this.listen()
  }

  private listen(): void {
    const { server } = this
    const refresh = (): void => this.refresh()
    server.authority.onChange.push(state => {
      // The check of quorum writes deals with an unconfirmed primary.
      this.checksAll = state !== 'primary' && state !== 'unconfirmed'
      refresh()
    })
    server.store.onCommit(refresh)
    server.onBusy = server.buffers.onTight = server.keyspace.arena.onCrowded = refresh
    server.pauses.changed = server.monitors.changed = server.migratingKeys.changed = refresh
    if (server.router !== null) server.router.stats.onSwitched = refresh
  }

  setQuorum(check: QuorumCheck | null): void {
    this.quorum = check
    this.refresh()
  }

  /** Sets the source of `AdmissionState.diskError`, and returns what that source calls after a change. */
  watchDisk(diskError: () => string | null): () => void {
    this.admission.diskError = diskError
    return () => this.refresh()
  }

  private refresh(): void {
    const { server, admission } = this
    const { settings } = server
    let closed: number = flagBit.protected
    if (server.memoryLimit() === 0) this.checks.full = false
    this.memoryMark = this.findMemoryMark()
    this.nearLimit = server.keyspace.arena.used >= this.memoryMark
    if (this.checksAll || this.grown.isDecided || admission.diskError() !== null) closed |= -1
    // Commands that run scripts have `no_mandatory_keys`; the script may declare that it writes.
    const writes = flagBit.write | flagBit.no_mandatory_keys
    if (settings.minReplicasToWrite > 0 || server.migratingKeys.size > 0) closed |= writes
    if (server.keyspace.arena.crowded || this.checks.soleWriter.name !== null) closed |= writes
    if (this.quorum !== null) closed |= this.quorum.flags
    if (server.busy !== null || server.buffers.isTight || server.router?.stats.enabled) closed |= -1
    if (server.pauses.deferring || server.pauses.until > 0 || server.monitors.size > 0) closed |= -1
    this.closed = closed
  }

  /** Begins a turn: memory may have come closer to maxmemory, or moved away from it, since the last one. */
  turn(): void {
    if (this.server.settings.maxmemoryBytes > 0) this.refresh()
    this.quorum?.turn()
  }

  /** A command has changed data. */
  changed(): void {
    if (this.server.keyspace.arena.used >= this.memoryMark) this.nearLimit = true
  }

  /** Whether no check would refuse or delay a command with these flags, nor evict a key for it. */
  areOpen(flags: number): boolean {
    return (flags & this.closed) === 0 && (!this.nearLimit || this.hasRoom())
  }

  /** A cache is always near its limit, but over it only after some of its writes. */
  private hasRoom(): boolean {
    const { server } = this
    return !this.wasOver() && server.countedMemory() <= server.settings.maxmemoryBytes
  }

  /** Only a request's check finds out that memory is below the limit again. */
  private wasOver(): boolean {
    return this.checks.full || this.server.keyspace.state.exceededSince !== 0
  }

  private findMemoryMark(): number {
    const { server } = this
    const { keyspace, settings } = server
    if (settings.maxmemoryBytes === 0) return Number.POSITIVE_INFINITY
    if (this.wasOver()) return 0
    return keyspace.arena.used + settings.maxmemoryBytes - server.totalMemory() - MEMORY_MARGIN
  }

  /** Whether a command with correct arity may run now. */
  check(client: Client, entry: CommandEntry, args: Args): Verdict {
    const { checks } = this
    const flags = demandsOf(client, entry, args, this.ownDemands)
    if (this.server.pauses.postpones(client, entry, flags)) return 'postpone'
    const redirect = checks.redirect(client, flags)
    // While a failover runs, the other server may send the client back.
    const pauses =
      redirect === null ? checks.mustPause(client, entry, args, flags) : this.server.pauses.has('failover')
    const error =
      checks.protection(client, entry, flags) ??
      checks.auth(client, flags) ??
      checks.transaction(client, flags) ??
      checks.permission(client, entry, args) ??
      checks.slot(client, entry, args, flags) ??
      (pauses ? null : redirect) ??
      checks.memory(client, entry, args, flags) ??
      checks.disk(client, entry, flags) ??
      checks.replicas(client, flags) ??
      // A write may wait while a primary is stepping down: its clients are about to be disconnected.
      (pauses || this.quorum?.awaitsRole ? null : checks.readOnly(client, flags)) ??
      checks.subscribed(client, entry) ??
      checks.staleness(flags, client.has(clientState.master)) ??
      checks.loading(flags) ??
      checks.busy(flags) ??
      checks.replicaConnection(client, flags)
    if (error !== null) return { error }
    if (pauses) return 'postpone'
    const withoutQuorum = this.quorum?.check(client, entry, args, flags) ?? null
    if (withoutQuorum !== null) return withoutQuorum
    const afterGrowth = this.grown.isDecided ? this.grown.verdict(client, entry, flags) : null
    if (afterGrowth !== null) return afterGrowth
    const duringImport = checks.importing(client, flags)
    if (duringImport !== null) return { error: duringImport }
    if (client.has(clientState.multi) && !INSIDE_MULTI.has(entry.name))
      return this.server.heapRoom.queues(client) ? 'queue' : { error: HEAP_FULL }
    return checks.awaitsKeys(client, entry, args) ? 'postpone' : 'run'
  }

  /** The error that a client's write would get now, or null. Nothing is evicted to find out. */
  writesRefused(): string | null {
    const { server, admission, checks } = this
    return (
      (evictionPolicy(server) === 'noeviction' ? server.memoryError() : null) ??
      admission.diskError() ??
      checks.noReplicas() ??
      checks.noWrites() ??
      server.authority.refusal ??
      this.quorum?.writesRefused() ??
      null
    )
  }

  /** Ends a transaction without running it. */
  discard(client: Client): void {
    endTransaction(this.server, client)
  }

  /** Whether a replica must stop following, because its disk would not keep what it acknowledges. */
  diskStopsReplica(): boolean {
    return this.admission.diskError() !== null && !this.server.store.bool('replica-ignore-disk-write-errors')
  }

  /** A replica's request has a reply. Its stream has no place for one, so the link is closed. */
  replicaAsked(client: Client, error: string | null): void {
    const { logger } = this.server
    const name = client.lastCommand?.name ?? '<unknown>'
    logger.warning(
      `Replica generated a reply to command '${name}', disconnecting it: id=${client.id} addr=${client.addr}`,
    )
    if (error !== null) {
      logger.warning(
        `== CRITICAL == This master is sending an error to its replica: '${error}' after processing the ` +
          `command '${name}'`,
      )
    }
    this.server.close(client, true)
  }
}

/** These run at once inside MULTI instead of being queued. */
const INSIDE_MULTI = new Set(['exec', 'discard', 'multi', 'watch', 'quit', 'reset'])
