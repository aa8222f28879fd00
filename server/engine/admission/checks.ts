/**
 * The checks between a request and its command. Each looks at one thing and returns the error that refuses
 * the request, or null. They are methods of one object, so that a request, EXEC, a waiting client's second
 * run and a script can each make only the checks that concern them; `Gates.check` runs them in Redis's order
 * for a request. `flags` are the request's demands; see `demandsOf`.
 */

import type { DenialContext } from '../../../shared/acl/acl-log.ts'
import { denial, denialText } from '../../../shared/acl/permission.ts'
import { upperCase } from '../../../shared/bytes/ascii.ts'
import { type Client, clientState } from '../../../shared/client/client.ts'
import { isLocal } from '../../../shared/client/local.ts'
import { type CommandEntry, flagBit, READS } from '../../../shared/command/entry.ts'
import { isHelloChannel } from '../../../shared/commands/pubsub/hello-channel.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors, whileSubscribed } from '../../../shared/resp/errors.ts'
import { ARENA_FULL, leaves } from '../../memory/reserve.ts'
import { WITHHELD } from '../damage.ts'
import type { Server } from '../server.ts'
import type { AdmissionState } from './admission-state.ts'
import { needOf } from './arena-room.ts'
import { LEAVES_KEYS } from './demands.ts'
import type { SoleWriter } from './sole-writer.ts'

/** A proxy before shards sends these for its client. They reach no data, and anybody may run RESET. */
const OF_PROXY = new Set(['asking', 'discard', 'unwatch'])

export class Checks {
  /**
   * What the last call of `memory` found: no room could be made. A script keeps the answer of the moment it
   * began.
   */
  full: boolean
  readonly soleWriter: SoleWriter
  private readonly server: Server
  private readonly admission: AdmissionState

  constructor(server: Server, admission: AdmissionState, soleWriter: SoleWriter) {
    this.soleWriter = soleWriter
    this.full = false
    this.server = server
    this.admission = admission
  }

  get isReplica(): boolean {
    return this.server.keyspace.state.isReplica
  }

  /** enable-debug-command or enable-module-command allows the command, or the command needs neither. */
  protection(client: Client, entry: CommandEntry, flags: number): string | null {
    if ((flags & flagBit.protected) === 0) return null
    const { name } = entry.parent ?? entry
    const option = name === 'debug' ? 'enable-debug-command' : 'enable-module-command'
    if (this.server.store.allows(option, isLocal(client))) return null
    return (
      `ERR ${upperCase(name)} command not allowed. If the ${option} option is set to "local", you ` +
      'can run it from a local connection, otherwise you need to set this option in the configuration ' +
      'file, and then restart the server.'
    )
  }

  /** The client has authenticated, or anybody may run the command. */
  auth(client: Client, flags: number): string | null {
    if (!client.has(clientState.unauthenticated) || (flags & flagBit.no_auth) !== 0) return null
    return this.server.host.users.passwordNeeded ? errors.noAuth : null
  }

  /** The client's user may run the command, on its keys and channels. */
  permission(client: Client, entry: CommandEntry, args: Args, context?: DenialContext): string | null {
    if (!client.has(clientState.limited)) return null
    if (client.link?.isRouted && OF_PROXY.has(entry.name)) return null
    const { host, keyspace } = this.server
    const where = context ?? (client.has(clientState.multi) ? 'multi' : 'toplevel')
    const denied = denial(host.users, { client, entry, args, context: where, now: keyspace.state.now })
    return denied === null ? null : `NOPERM ${denialText(denied, client.user, entry)}`
  }

  /** In a cluster: this node serves the slot of the request's keys. */
  slot(client: Client, entry: CommandEntry, args: Args, flags: number): string | null {
    return this.server.router?.route(client, entry, args, flags) ?? null
  }

  /**
   * Redirects clients that support it (CLIENT CAPA) from a replica to its primary: for writes, and for reads
   * unless the client has said READONLY.
   */
  redirect(client: Client, flags: number): string | null {
    if (!client.has(clientState.redirects) || !this.isReplica || this.server.inCluster) return null
    const here = client.has(clientState.readsReplica) ? 0 : flagBit.readonly
    return (flags & (flagBit.write | here)) === 0 ? null : `REDIRECT ${this.admission.primary()}`
  }

  /**
   * Memory is below its limit, after eviction if necessary, or the command uses none. Inside MULTI every
   * command uses memory, since it is queued.
   */
  memory(client: Client, entry: CommandEntry, args: Args, flags: number): string | null {
    const { server } = this
    // Nothing is evicted inside a suspended script.
    if (server.busy !== null) return null
    this.full = false
    if (server.memoryLimit() === 0 || server.loading) return null
    const isBelow = this.admission.makeRoom()
    if (client.has(clientState.master) || (isBelow && this.fitsArena(client, entry, args, flags))) return null
    this.full = true
    const uses = (flags & flagBit.denyoom) !== 0
    if (!uses && (!client.has(clientState.multi) || ENDS_MULTI.has(entry.name))) return null
    return isBelow ? ARENA_FULL : (server.memoryError() ?? errors.oom)
  }

  /** Free memory may lie in pieces that are too small for a request; it then evicts as much as it needs. */
  private fitsArena(client: Client, entry: CommandEntry, args: Args, flags: number): boolean {
    const { keyspace } = this.server
    if (!keyspace.arena.crowded || (flags & (flagBit.denyoom | flagBit.no_mandatory_keys)) === 0) return true
    const { bytes, whole } = needOf(keyspace, client, entry, args)
    const fits = (): boolean => keyspace.arena.fits(leaves.unhindered, bytes, whole)
    if (!fits()) this.admission.evictUntil(fits, bytes)
    return keyspace.arena.fits(leaves.request, bytes, whole)
  }

  /**
   * The last save and the last write to the append only file succeeded, or the command writes nothing. PING
   * is refused too, so that a sentinel counts a server that cannot save as down.
   */
  disk(client: Client, entry: CommandEntry, flags: number): string | null {
    if (!writes(flags) && entry.name !== 'ping') return null
    return client.has(clientState.master) ? null : this.admission.diskError()
  }

  /** Enough replicas have a small lag (min-replicas-to-write), or the command writes nothing. */
  replicas(client: Client, flags: number): string | null {
    return writes(flags) && !client.has(clientState.master) ? this.noReplicas() : null
  }

  /** The error for a write when too few replicas have a small lag, else null. */
  noReplicas(): string | null {
    const { admission } = this
    const { minReplicasToWrite } = this.server.settings
    if (minReplicasToWrite === 0 || this.isReplica) return null
    return admission.goodReplicas() < minReplicasToWrite ? errors.noReplicas : null
  }

  /** We are a primary, or a writable replica, or the command writes nothing. */
  readOnly(client: Client, flags: number): string | null {
    return writes(flags) && !client.has(clientState.master) ? this.noWrites() : null
  }

  /** The error for a client's write when our role forbids it, else null. */
  noWrites(): string | null {
    const { confirmation, settings } = this.server
    // A member of a sync set would take its own changes into an election.
    const readOnly =
      settings.replicaReadOnly || confirmation.commit.isEnforced || this.admission.isStandby?.()
    return readOnly && this.isReplica ? errors.readOnly : null
  }

  /** No import is filling this server, or the command writes nothing, or only moves keys between shards. */
  importing(client: Client, flags: number): string | null {
    if (this.soleWriter.name === null || !writes(flags)) return null
    return (flags & (flagBit.asking | flagBit.moves_keys)) !== 0 ? null : this.soleWriter.refusal(client)
  }

  /** A RESP2 connection with subscriptions may run only commands about subscriptions. */
  subscribed(client: Client, entry: CommandEntry): string | null {
    if (!client.has(clientState.subscribed) || client.resp3 || SUBSCRIBED_COMMANDS.has(entry.name))
      return null
    return whileSubscribed(entry.name)
  }

  /**
   * The data is complete and the link to the primary is up, or the command does not need that (or
   * replica-serve-stale-data allows stale reads).
   */
  staleness(flags: number, isStream = false): string | null {
    const { admission } = this
    if (this.server.damage.withholdsData && needsData(flags)) return WITHHELD
    // A standby that refuses clients for lack of data gets that data from this stream.
    const fence = isStream ? null : this.server.authority.refusal
    if (fence !== null && needsData(flags & flagBit.admin ? flags | flagBit.stale : flags)) return fence
    const isRead = this.isReplica && !isStream && (flags & READS) !== 0
    const wrong = isRead ? this.server.divergence.readRefused() : null
    if (wrong !== null) return wrong
    if ((flags & flagBit.stale) !== 0 || !this.isReplica || admission.linkUp()) return null
    if (!this.server.settings.replicaServeStaleData) return errors.masterDown
    // Under quorum writes, no data is not stale data.
    return (flags & READS) !== 0 && admission.awaitsData() ? NO_DATA : null
  }

  /** The data set is loaded, or the command does not need it. */
  loading(flags: number): string | null {
    return this.server.loading && (flags & flagBit.loading) === 0 ? errors.loading : null
  }

  /** No slow script is suspended, or the command is one of those that deal with it. */
  busy(flags: number): string | null {
    return (flags & flagBit.allow_busy) === 0 ? this.server.busy : null
  }

  /** The command is allowed in a transaction, or there is no transaction. */
  transaction(client: Client, flags: number): string | null {
    return client.has(clientState.multi) && (flags & flagBit.no_multi) !== 0 ? NO_MULTI : null
  }

  /** A connection that receives a stream (a replica's, a monitor's) may not access keys. */
  replicaConnection(client: Client, flags: number): string | null {
    const keyspace = flagBit.readonly | flagBit.write | flagBit.may_replicate
    return client.has(FED) && (flags & keyspace) !== 0 ? REPLICA_CONNECTION : null
  }

  /** Whether the request has to wait until a pause ends (CLIENT PAUSE, a failover). */
  mustPause(client: Client, entry: CommandEntry, args: Args, flags: number): boolean {
    const { pauses } = this.server
    if (pauses.until === 0 || client.has(FED | clientState.master)) return false
    if (pauses.all) return true
    // Departs from Redis: a sentinel's PINGs would wait behind its hello, and it would replace this server.
    if (entry.name === 'publish' && isHelloChannel(args, 1)) return pauses.holdsOffset
    if ((flags & (flagBit.write | flagBit.may_replicate)) === 0) return false
    return (flags & LEAVES_KEYS) === 0 || pauses.holdsSettings
  }

  /** Whether the request has to wait for keys that MIGRATE is moving to another server. */
  awaitsKeys(client: Client, entry: CommandEntry, args: Args): boolean {
    const { migratingKeys } = this.server
    if (migratingKeys.size === 0 || client.has(clientState.replica | clientState.master)) return false
    return migratingKeys.blocks(client, entry, args)
  }
}

/** Connections that receive a stream; Redis treats both kinds alike. */
const FED = clientState.replica | clientState.monitor
/** `noscript` covers saves, syncs and the dump of functions. */
function needsData(flags: number): boolean {
  return (
    (flags & (READS | flagBit.write)) !== 0 ||
    (flags & (flagBit.noscript | flagBit.stale)) === flagBit.noscript
  )
}

const NO_DATA = 'MASTERDOWN Link with MASTER is down and this replica has no data yet.'
const NO_MULTI = 'ERR Command not allowed inside a transaction'
const REPLICA_CONNECTION = "ERR Replica can't interact with the keyspace"

/** Inside MULTI these commands run even when memory is full: they end the transaction. */
const ENDS_MULTI = new Set(['exec', 'discard', 'quit', 'reset'])

function writes(flags: number): boolean {
  return (flags & flagBit.write) !== 0
}

const SUBSCRIBED_COMMANDS = new Set([
  'ping',
  'subscribe',
  'ssubscribe',
  'sunsubscribe',
  'psubscribe',
  'unsubscribe',
  'punsubscribe',
  'quit',
  'reset',
])
