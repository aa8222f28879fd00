/**
 * One connection as the commands see it: identity, protocol, database, transaction, subscriptions and pending
 * output. It does not know about sockets; a Transport sends its bytes.
 */
import { giveSpare, SPARE_MIN, takeSpare } from '../bytes/spare-buffers.ts'
import type { CommandEntry } from '../command/entry.ts'
import type { ConnectionEvents } from '../ports/network.ts'
import type { Transport } from '../ports/transport.ts'
import type { Args } from '../resp/args.ts'
import { RequestParser } from '../resp/request-parser.ts'
import type { TrackingMode } from '../tracking/tracking-mode.ts'
import type { Fieldset } from './fieldsets.ts'
import { HeldShares, type Share } from './shares.ts'

/** Bits of `Client.state`; zero means that requests may take the short path. */
export const clientState = {
  multi: 1,
  dirtyCas: 2,
  dirtyExec: 4,
  subscribed: 8,
  blocked: 16,
  closeAfterReply: 32,
  closed: 64,
  replyOff: 128,
  replySkipNext: 256,
  replySkip: 512,
  /** Our primary: its stream is applied without replies. */
  master: 1024,
  /** One of our replicas. */
  replica: 2048,
  monitor: 4096,
  unauthenticated: 8192,
  noTouch: 16384,
  noEvict: 32768,
  /** Requests wait until a pause (CLIENT PAUSE) ends. */
  postponed: 65536,
  /** A reply that is sent in pieces is incomplete: nothing may be sent in between, and requests wait. */
  replying: 131072,
  /** The user may not do everything, so requests are checked (`shared/acl`). */
  limited: 262144,
  /** The client is informed when keys that it read have changed (CLIENT TRACKING). */
  tracking: 524288,
  /** The client accepts redirection (CLIENT CAPA), so a replica sends it to the primary. */
  redirects: 1048576,
  /** The client nevertheless wants to read from a replica (READONLY). */
  readsReplica: 2097152,
  /** Its next script runs in the debugger, or does so now (SCRIPT DEBUG). */
  debugging: 8388608,
  /** Under import-mode, the client sees keys that have expired (CLIENT IMPORT-SOURCE). */
  importSource: 4194304,
  /** Its next request may use a slot that this node imports (ASKING), and its current one. */
  asking: 16777216,
  asked: 33554432,
  /** It comes through `holdfast proxy`, and has a `link`. */
  proxied: 67108864,
  /** A proxy learns the commands and the shards on it. */
  watchesShards: 134217728,
  /** It knows that a cluster keeps each database but 0 in one slot (CLIENT CAPA), and may select one. */
  knowsDatabases: 268435456,
} as const

/** Bits of `Client.pausedFor`: why its connection is not read. */
export const pauseReason = { postponed: 1, throttle: 2, intake: 4 } as const

/** The client is waiting, in a command or for the end of a pause; Redis counts both as blocked. */
export const WAITING = clientState.blocked | clientState.postponed

/** Replies to the client are discarded, but pushes are not. */
export const SILENCED = clientState.replyOff | clientState.replySkip

/** `SILENCED`, or our primary's stream, which gets no replies. */
export const MUTED = SILENCED | clientState.master

/** Any of these bits sends a request through all checks. A replica's requests always take that path. */
export const SLOW_STATE = ~(
  clientState.noEvict |
  clientState.redirects |
  clientState.readsReplica |
  clientState.knowsDatabases |
  clientState.importSource
)

/** The bits whose changes a `StateWatcher` hears of. */
const WATCHED = WAITING | clientState.subscribed | clientState.replica

export interface StateWatcher {
  changed(client: Client, before: number, after: number): void
  renamed(client: Client): void
  kept(bytes: number): void
}

/** Approximate bytes of the objects around a name that a client keeps, with its places in tables. */
export const NAME_COST = 160

/** The most output that may wait for a client that has never authenticated, in bytes. */
const UNAUTHENTICATED_OUTPUT_MAX = 1024

/** The classes of client-output-buffer-limit. */
export type ClientClass = 'normal' | 'replica' | 'pubsub' | 'master'

/** A command queued by MULTI. */
export type Queued = { entry: CommandEntry; args: Args }

/**
 * - `numbered`: another server may have to finish its delivery, so the patterns are taken in order
 * - `notification`: of the keyspace
 * - `kept notification`: one that the subscribers of proxies get from the log, as a `notification copy`
 *
 * In a cluster:
 * - `copy`: from the primary's log; all but the subscribers of proxies get it by the bus
 * - `unnumbered copy`: the same, from another shard's outbox, at a primary that does not number messages
 * - `relayed`: from the bus; the subscribers of proxies get it through an outbox, if their proxy takes notes
 * - `kept`: from the bus; the subscribers of proxies get it from the log
 * - `stray`: a proxy expected its subscribers at another node, so later messages may have overtaken it
 */
export type MessageKind =
  | 'plain'
  | 'numbered'
  | 'notification'
  | 'kept notification'
  | 'notification copy'
  | 'copy'
  | 'unnumbered copy'
  | 'relayed'
  | 'kept'
  | 'stray'

/** Keeps a proxy informed of where its client is in the messages (server/engine/proxied/messages). */
export interface MessageFeed {
  /** A message is about to be queued for it. False if that is left to a replay. */
  admits(kind: MessageKind): boolean
  /** Tells the proxy that messages may be missing. */
  break(why: string): void
  /** The cluster's bus may have lost messages: breaks if its client depends on that. */
  checkBus(): void
}

/** What a server tells the link of a client that comes through a proxy (server/engine/proxied). */
export interface ProxiedClient {
  /** Whether the proxy is on this machine, and its client too. */
  readonly isLocal: boolean
  /** Whether the proxy has shown a login that may run PROXY. */
  readonly isBelieved: boolean
  /** Whether the proxy routes the client's requests among shards, so that this connection has only some. */
  readonly isRouted: boolean
  /** Whether such a proxy wants only keyspace notifications for its subscriptions. */
  readonly isMirror: boolean
  /** The slots that such a proxy takes for this shard's, as in PROXY SLOTS. */
  expectedSlots: string
  /** Whether the proxy has set the connection up, so that the requests are now the client's. */
  readonly isStarted: boolean
  /** The part of the connection's figures that is between the proxy and the server. */
  readonly overhead: { commands: number; bytesIn: number; bytesOut: number }
  /** Ends the connection if its deployment has grown to shards, and it has had all its messages. */
  sendOn(): void
  /** See `bind`. */
  readonly isBound: boolean
  /** When the client sent the running request, wall-clock ms; 0 unless it has waited for this server. */
  readonly sentAt: number
  readonly feed: MessageFeed
  /** Whether the running request's reply may not be made in pieces. */
  readonly needsWholeReply: boolean
  /** Whether its requests may run in a transaction of the log that other sessions have begun. */
  readonly sharesBatch: boolean
  /** The memory of its held requests. */
  readonly heldBytes: number
  /** Whether the proxy may set that login up again, although its password is gone. */
  keepsLogin(user: string, proof: string): boolean
  /** A request begins. True if it was the proxy's own, or is held for later. */
  takes(args: Args, entry: CommandEntry | null): boolean
  /** A held request that may run now. They come before those in the parser. */
  nextHeld(): Args | null
  /** No further request will come. Returns whether any were held. */
  stopsHolding(): boolean
  /** Whether the request is left to the next primary, after this verdict of the checks. */
  turnsAway(verdict: string | { error: string }, isWaiting: boolean): boolean
  /** The verdict on a request that the checks would let run. */
  admits(entry: CommandEntry, args: Args, isWaiting: boolean): 'run' | 'postpone' | { error: string }
  /** Its command is about to run. */
  runs(entry: CommandEntry): void
  /** Whether it has got the reply to an equal request whose client gave up, and so does not run. */
  answersResend(entry: CommandEntry, args: Args): boolean
  /** That command, or one inside it, has replied with so many bytes. Its change is not logged yet. */
  ran(entry: CommandEntry, args: Args, size: number): void
  /** What the server writes between these two calls belongs to its reply. */
  beginPart(): void
  endPart(): void
  /** Its XREAD is about to wait for entries after these IDs, which the request does not all name. */
  readsAfter(ids: string): void
  /** Its wait has ended with this reply. */
  answered(reply: Uint8Array): void
  /** The server turns to something else; with `mayShare`, to the next connection's requests. */
  endBatch(mayShare?: boolean): void
  /** Another connection redirects its invalidations to this one. */
  bind(): void
  /** Ends the connection, but not the session. */
  dismiss(): void
  /** It will be closed for a change of role; and its last reply has been sent. */
  moves(): void
  sayFarewell(): void
  disconnected(): void
}

export class Client {
  /** Changed only by `Clients.renumber`. */
  id: number
  readonly transport: Transport
  readonly parser: RequestParser
  /** `ip:port` of the peer and of this end; for a unix socket its path with `:0`. */
  addr: string
  laddr: string
  /** What CLIENT LIST shows as `laddr`: behind a proxy, the proxy's end of the client's connection. */
  shownLaddr: string
  readonly unixSocket: boolean
  /** The file descriptor, or -1 where the platform hides it. */
  fd: number
  /** Wall-clock ms. */
  readonly createdAt: number
  lastInteraction: number
  resp3: boolean
  db: number
  /** Changed only by `set` and `clear`. */
  state: number
  watcher: StateWatcher | null
  private ownName: string
  libName: string
  libVersion: string
  /** The memory of the names that it has chosen: its own, and what it watches, waits for or listens to. */
  keptBytes: number
  user: string
  /** Whether it has ever been logged in; RESET does not take that back. */
  everAuthenticated: boolean
  lastCommand: CommandEntry | null
  queue: Queued[] | null
  /** One element for each watched key; they belong to the server's `Watches`. */
  watched: unknown[] | null
  channels: Set<string> | null
  patterns: Set<string> | null
  shardChannels: Set<string> | null
  fieldsets: Map<string, Fieldset> | null
  /** How the client is informed of changed keys (CLIENT TRACKING); null when it is not. */
  tracking: TrackingMode | null
  /** Used by replication for its state of this connection. */
  replication: unknown
  link: ProxiedClient | null
  /** Takes the connection's events when that has become a proxy's trunk, and is no client any more. */
  trunk: ConnectionEvents | null
  /** Bytes queued by commands of other connections, sent at the end of the turn. */
  out: Uint8Array
  outLength: number
  /** The shares that belong between those bytes, and those that the transport has. */
  private inserts: { readonly at: number; readonly share: Share }[] | null
  shares: HeldShares | null
  /** The size with which `out` begins: about what it last needed. */
  private outSize: number
  pausedFor: number
  /** Since when the soft output limit has been exceeded, wall-clock ms; 0 when it is not. */
  softLimitSince: number
  /** When the server cut the connection, by the clock of replication; 0 if it has not. */
  cutAt: number
  bytesIn: number
  bytesOut: number
  commandsRun: number
  /** Microseconds that its commands have taken. */
  usec: number
  /** Log offset after the client's last change. */
  logged: number
  /** Whether its replies wait for a quorum (CLIENT QUORUM); null: as the server's mode says. */
  quorumWrites: boolean | null
  /** With quorum writes: the log offset that its unsent replies wait for, or -1; see server/log/commit.ts. */
  awaited: number
  /** Whether something unsent came through `append`, and may show any data. */
  hasMessages: boolean

  constructor(
    id: number,
    transport: Transport,
    addr: string,
    laddr: string,
    unixSocket: boolean,
    now: number,
  ) {
    this.id = id
    this.transport = transport
    this.parser = new RequestParser()
    this.addr = addr
    this.laddr = laddr
    this.shownLaddr = laddr
    this.unixSocket = unixSocket
    this.fd = -1
    this.createdAt = now
    this.lastInteraction = now
    this.resp3 = false
    this.db = 0
    this.state = 0
    this.watcher = null
    this.ownName = ''
    this.libName = ''
    this.libVersion = ''
    this.keptBytes = 0
    this.user = 'default'
    this.everAuthenticated = false
    this.lastCommand = null
    this.queue = null
    this.watched = null
    this.channels = null
    this.patterns = null
    this.shardChannels = null
    this.fieldsets = null
    this.tracking = null
    this.replication = null
    this.link = null
    this.trunk = null
    this.out = EMPTY
    this.outLength = 0
    this.inserts = null
    this.shares = null
    this.outSize = 0
    this.pausedFor = 0
    this.softLimitSince = 0
    this.cutAt = 0
    this.bytesIn = 0
    this.bytesOut = 0
    this.commandsRun = 0
    this.usec = 0
    this.logged = 0
    this.quorumWrites = null
    this.awaited = -1
    this.hasMessages = false
  }

  get name(): string {
    return this.ownName
  }

  set name(name: string) {
    this.keep(name.length - this.ownName.length)
    this.ownName = name
    this.watcher?.renamed(this)
  }

  /** Adds to `keptBytes`, or with a negative number takes from it. */
  keep(bytes: number): void {
    this.keptBytes += bytes
    this.watcher?.kept(bytes)
  }

  has(bits: number): boolean {
    return (this.state & bits) !== 0
  }

  set(bits: number): void {
    if ((bits & WATCHED) !== 0) this.watcher?.changed(this, this.state, this.state | bits)
    this.state |= bits
  }

  clear(bits: number): void {
    if ((bits & WATCHED) !== 0) this.watcher?.changed(this, this.state, this.state & ~bits)
    this.state &= ~bits
  }

  /** Its connection is read when there is no reason left. */
  pause(reason: number, paused: boolean): void {
    const before = this.pausedFor
    this.pausedFor = paused ? before | reason : before & ~reason
    if ((before === 0) !== (this.pausedFor === 0)) this.transport.pause(paused)
  }

  /** The class whose output buffer limit applies. */
  class(): ClientClass {
    if (this.has(clientState.master)) return 'master'
    if (this.has(clientState.replica) && !this.has(clientState.monitor)) return 'replica'
    // Before shards, the subscription that gets its invalidations is on another connection.
    const listens = this.link?.isBound && this.link.isRouted && !this.resp3
    return listens || this.has(clientState.subscribed) ? 'pubsub' : 'normal'
  }

  subscriptions(): number {
    return (this.channels?.size ?? 0) + (this.patterns?.size ?? 0)
  }

  /** Number of bytes still to be sent: queued here, or not accepted by the kernel yet. */
  outputBytes(): number {
    return this.outLength + this.transport.pending()
  }

  /**
   * Whether a client without the password leaves its replies unread. As in Valkey, one that has logged in
   * before is exempt; Redis limits it again after RESET.
   */
  overUnauthenticatedLimit(): boolean {
    if (this.everAuthenticated || !this.has(clientState.unauthenticated)) return false
    return (this.transport.unread?.() ?? this.transport.pending()) > UNAUTHENTICATED_OUTPUT_MAX
  }

  /** Adds to the bytes that are sent at the end of the turn. Use it through `Clients.queue`. */
  append(bytes: Uint8Array): void {
    const needed = this.outLength + bytes.length
    if (needed > this.out.length) {
      const size = Math.max(needed, this.out.length * 2, this.outSize, 512)
      const grown = takeSpare(size)
      grown.set(this.out.subarray(0, this.outLength))
      giveSpare(this.out)
      this.out = grown
    }
    this.out.set(bytes, this.outLength)
    this.outLength = needed
    this.hasMessages = true
  }

  /** Adds a share, after at least one queued byte. */
  insert(share: Share): void {
    this.inserts ??= []
    this.inserts.push({ at: this.outLength, share })
  }

  /** Its transport must have `share`. */
  sendShare(share: Share): void {
    this.bytesOut += share.bytes.length
    this.transport.share!(share.bytes)
    this.shares ??= new HeldShares()
    this.shares.add(share, this.bytesOut)
    if (this.transport.pending() === 0) this.shares.after(this.bytesOut, true)
  }

  /** Passes the queued bytes to the transport. */
  drain(): void {
    if (this.outLength === 0) return
    const { inserts, out, outLength } = this
    let from = 0
    this.outSize = Math.min(outLength, 2 * SPARE_MIN)
    this.outLength = 0
    this.inserts = null
    if (inserts !== null) {
      for (const { at, share } of inserts) {
        this.sendQueued(out, from, at)
        this.sendShare(share)
        from = at
      }
    }
    if (from < outLength) this.sendQueued(out, from, outLength)
    if (this.out.length >= SPARE_MIN) this.shrink()
  }

  private sendQueued(out: Uint8Array, from: number, to: number): void {
    this.bytesOut += to - from
    if (!this.transport.send(out, from, to)) this.out = EMPTY
  }

  /** Frees the buffer of queued bytes if it is empty. */
  shrink(): void {
    if (this.outLength > 0) return
    giveSpare(this.out)
    this.out = EMPTY
  }
}

const EMPTY: Uint8Array = Buffer.alloc(0)
