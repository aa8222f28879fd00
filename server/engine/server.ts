/**
 * The state of one server in one place: data, connections, configuration, log, statistics. It makes no
 * decisions; the engine and the commands act on it. Everything that touches the outside world is passed to
 * the constructor.
 */

import { type Client, clientState } from '../../shared/client/client.ts'
import { Clients } from '../../shared/client/clients.ts'
import type { CommandHost } from '../../shared/command/context.ts'
import type { CommandTable } from '../../shared/command/table.ts'
import type { ConfigStore } from '../../shared/config/store.ts'
import type { Clock } from '../../shared/ports/clock.ts'
import type { Log } from '../../shared/ports/log.ts'
import type { Observe } from '../../shared/ports/observe.ts'
import type { ProcessInfo } from '../../shared/ports/process.ts'
import type { Random } from '../../shared/ports/random.ts'
import { PubSub } from '../../shared/pubsub/pubsub.ts'
import { errors } from '../../shared/resp/errors.ts'
import { REPLY_BUFFER, ReplyWriter } from '../../shared/resp/reply-writer.ts'
import { Tracking } from '../../shared/tracking/tracking.ts'
import type { Settings } from '../config/settings.ts'
import { Keyspace } from '../keyspace/keyspace.ts'
import { CommandLog } from '../log/command-log.ts'
import { Confirmation } from '../log/confirmation.ts'
import { MessageLog } from '../log/message-log.ts'
import { SessionTable } from '../log/session-table.ts'
import { ARENA_FULL } from '../memory/reserve.ts'
import { CallLogs } from '../observability/call-log.ts'
import { HotKeys } from '../observability/hot-keys.ts'
import { LatencyMonitor } from '../observability/latency.ts'
import { Monitors } from '../observability/monitors.ts'
import { Usage } from '../observability/usage.ts'
import type { ClusterMessages, Graphs, Scripts, ServerLinks } from './above.ts'
import { HeapRoom } from './admission/heap-room.ts'
import { Pauses } from './admission/pauses.ts'
import { Authority } from './authority.ts'
import { ClientBuffers } from './buffers/client-buffers.ts'
import { BusyTime } from './busy-time.ts'
import { Damage } from './damage.ts'
import { Divergence } from './divergence.ts'
import type { ServerJournal } from './journal.ts'
import { Metadata } from './metadata/metadata.ts'
import { MigratingKeys } from './migrating-keys.ts'
import { Notifications } from './notifications.ts'
import { Outbox } from './outbox.ts'
import { Rates } from './rates.ts'
import type { Router } from './router.ts'
import { SincePromotion } from './since-promotion.ts'
import { SlowWork } from './slow-work.ts'
import { Stats } from './stats.ts'
import { Watches } from './watches.ts'

/** What the engine needs from the outside world, beyond time and randomness. */
export interface World {
  /** See `BusyTime.totalMs`. */
  readonly busyMs?: () => number
  /** Information about the process: pid, memory, processor time, paths; see `ProcessInfo`. */
  process(): ProcessInfo
  /** Writes a file completely and durably (ACL SAVE); returns an error text, or null. */
  writeFile(path: string, bytes: Uint8Array): string | null
  readFile(path: string): Uint8Array | null
  /** Ends the process with the signal of a segmentation fault (DEBUG SEGFAULT). */
  fault(): void
  /** Blocks the process (DEBUG SLEEP). */
  sleep(ms: number): void
}

type ServerParts = {
  store: ConfigStore
  settings: Settings
  clock: Clock
  random: Random
  log: Log
  observe: Observe
  world: World
  scripts: Scripts
  graphs: Graphs
  links: ServerLinks
}

/** Set with DEBUG, for tests. */
interface DebugSwitches {
  activeExpire: boolean
  /** The timer's ticks do nothing. */
  cronPaused: boolean
  /** Of RDB files and of RESTORE's payloads. */
  skipChecksums: boolean
  /** Scripts may call commands with the flag `noscript`. */
  allowsAllToScripts: boolean
}

/** The read buffers of clients and of links, 64 KiB each. */
const READ_BUFFERS = 2 * 65536
/** Bytes in use before the first key and connection: the buffers that all connections share. */
export const STARTUP_MEMORY: number = READ_BUFFERS + REPLY_BUFFER

/** What does not count while a restore is connected, so that a full server can take its own keys again. */
const [RESTORE_SHARE, RESTORE_BYTES] = [0.1, 32 * 2 ** 20]

export class Server {
  readonly parts: ServerParts
  readonly store: ConfigStore
  readonly settings: Settings
  readonly random: Random
  readonly logger: Log
  readonly scripts: Scripts
  readonly links: ServerLinks
  readonly keyspace: Keyspace
  readonly metadata: Metadata
  readonly sessionTable: SessionTable
  readonly sincePromotion: SincePromotion
  readonly messageLog: MessageLog
  readonly replicationLog: CommandLog
  readonly confirmation: Confirmation
  readonly reply: ReplyWriter
  readonly outbox: Outbox = new Outbox(this)
  readonly clients: Clients
  readonly buffers: ClientBuffers
  readonly heapRoom: HeapRoom
  readonly pubsub: PubSub
  readonly slowWork: SlowWork
  readonly busyTime: BusyTime
  readonly watches: Watches
  readonly notifications: Notifications
  readonly tracking: Tracking
  readonly migratingKeys: MigratingKeys
  readonly divergence: Divergence
  readonly damage: Damage
  readonly stats: Stats
  readonly rates: Rates
  readonly usage: Usage = new Usage()
  readonly monitors: Monitors
  readonly callLogs: CallLogs
  readonly hotKeys: HotKeys
  readonly latency: LatencyMonitor
  /** `cluster-enabled`. */
  readonly inCluster: boolean
  /** Null without a cluster. Set by `createNode`, before the engine is created. */
  router: Router | null = null
  /** Null without a cluster. Set when that is created. */
  clusterMessages: ClusterMessages | null = null
  /** The client that has last announced a restore. */
  restorer: Client | null = null
  /** Attached at the start, by the directive `journal`. */
  journal: ServerJournal | null = null
  /** Set by the engine. */
  host!: CommandHost & { checkOutput(client: Client): void }
  readonly runId: string
  /** Wall-clock ms. */
  readonly startedAt: number
  /** Changes since the last save. */
  dirty = 0
  loading = false
  /** When the last successful save ended, wall-clock ms; before the first one, when the server started. */
  lastSave: number
  shuttingDown = false
  /** Until when a shutdown waits for replicas, wall-clock ms; 0 when none does. */
  waitsUntil = 0
  readonly pauses: Pauses
  readonly authority: Authority = new Authority(this)
  readonly debug: DebugSwitches = {
    activeExpire: true,
    cronPaused: false,
    skipChecksums: false,
    allowsAllToScripts: false,
  }
  /** The error that other clients get while a slow script is suspended; null otherwise. */
  busy: string | null = null
  /** Number of keys that `skip-unsupported-keys` left out of the last load or full sync. */
  skippedKeys = 0
  /** Whether the data was first loaded from a file of Valkey 9, in this run or an earlier one. */
  startedOnValkeyFiles = false
  /** The same for a peer with wide edges (`values/packed/edges.ts`). */
  startedOnWideFiles = false
  /** Of the log that was loaded last (`persistence/path-rules.ts`). */
  logHasRedisPaths = false
  /** Called by CONFIG RESETSTAT, to reset counters that are kept elsewhere. */
  readonly onResetStats: (() => void)[] = []
  /** Called when `busy` has changed; set by the gates. */
  onBusy: () => void = () => {}
  /** See `outsideScript`. */
  private readonly deferred = new Set<() => void>()

  constructor(parts: ServerParts) {
    this.parts = parts
    this.store = parts.store
    this.settings = parts.settings
    this.random = parts.random
    this.logger = parts.log
    this.scripts = parts.scripts
    this.links = parts.links
    const inCluster = parts.store.bool('cluster-enabled')
    this.inCluster = inCluster
    this.keyspace = new Keyspace(parts.store.number('databases'), parts.random, parts.settings, inCluster)
    this.metadata = new Metadata()
    this.sincePromotion = new SincePromotion(this.keyspace, this.metadata)
    this.messageLog = new MessageLog(parts.clock)
    this.sessionTable = new SessionTable(this.messageLog)
    this.replicationLog = new CommandLog()
    this.confirmation = new Confirmation(this.replicationLog, parts.settings, parts.log, this.outbox.batch)
    this.reply = new ReplyWriter(this.outbox)
    this.clients = new Clients(this.reply)
    this.buffers = new ClientBuffers(this.clients)
    this.heapRoom = new HeapRoom(parts.clock)
    this.pubsub = new PubSub(this.clients)
    const { keyspace } = this
    const { state } = keyspace
    this.slowWork = new SlowWork(this.pubsub, state)
    this.busyTime = new BusyTime(parts.world.busyMs)
    this.watches = new Watches(state.events, (db, key) => keyspace.databases[db]!.presence(key))
    this.notifications = new Notifications(this.pubsub, state.events)
    this.tracking = new Tracking(this.clients)
    this.tracking.onWanted = any => state.events.setTracked(any)
    this.heapRoom.admitsNames = bytes => this.fitsNames(bytes)
    this.tracking.hasRoom = args => this.fitsNames(args.extent()) && this.heapRoom.holds(args)
    state.events.tracking = this.tracking
    this.migratingKeys = state.leaving = new MigratingKeys(inCluster)
    this.divergence = new Divergence(this)
    this.damage = new Damage(parts.log)
    this.stats = new Stats()
    this.stats.onFlood = words => {
      this.logger.warning(
        'Errorstats stopped adding new errors because the number of errors reached the limit ' +
          `(${words.length}).`,
      )
      this.logger.warning(`Current errors code list: ${words.join(', ')}`)
    }
    this.rates = new Rates()
    this.monitors = new Monitors(this.clients, parts.clock)
    this.callLogs = new CallLogs()
    this.hotKeys = new HotKeys(parts.random)
    this.latency = new LatencyMonitor()
    this.runId = parts.random.hex(40)
    this.startedAt = parts.clock.wallMs()
    this.lastSave = this.startedAt
    this.pauses = new Pauses(state)
  }

  /** Called when a slow script is first suspended, and with null when it has ended. */
  setBusy(reply: string | null): void {
    this.busy = reply
    this.links.pause(reply !== null)
    this.onBusy()
  }

  /**
   * Runs `work` now or, while a script is suspended, once after that script and its transaction. Timers and
   * callbacks must use this for everything that reads or changes the data, the log or the role.
   */
  outsideScript(work: () => void): void {
    if (this.busy === null) work()
    else this.deferred.add(work)
  }

  /** Runs the work that waited for a script, in order, unless the next script is suspended already. */
  runDeferred(): void {
    for (const work of this.deferred) {
      if (this.busy !== null) return
      this.deferred.delete(work)
      work()
    }
  }

  /** While the data set is being loaded, most commands are refused and no key expires. */
  setLoading(loading: boolean): void {
    this.loading = loading
    this.keyspace.state.loading = loading
    if (!loading) {
      this.keyspace.state.streamEnds.loaded()
      this.keyspace.state.seriesEnds.loaded()
    }
    this.authority.review()
  }

  /** Only a primary expires keys, and logs writes of its own. */
  setReplica(isReplica: boolean): void {
    this.keyspace.state.isReplica = isReplica
    this.authority.review()
  }

  /** Whether it has neither keys nor functions. */
  isEmpty(): boolean {
    return this.keyspace.keys() === 0 && this.scripts.functions().codes().length === 0
  }

  /** CONFIG RESETSTAT. */
  resetStats(commands: CommandTable): void {
    this.stats.reset()
    this.rates.reset()
    this.host.users.log.resetCounts()
    for (const reset of this.onResetStats) reset()
    this.keyspace.state.resetStats()
    this.keyspace.lazyFreed = 0
    this.pubsub.hellos = 0
    for (const entry of commands.entries()) entry.resetStats()
  }

  /**
   * Bytes of memory that grow with the data, plus the buffers that the server needs from the start.
   * `MemoryUse` defines how this relates to the other figures.
   */
  usedMemory(): number {
    const { keyspace, metadata, replicationLog } = this
    const data = keyspace.arena.used + keyspace.state.labelBytes + metadata.bytes
    return STARTUP_MEMORY + data + replicationLog.memory() + this.scripts.bytes()
  }

  /** used_memory: `usedMemory` plus the memory of connections. */
  totalMemory(): number {
    return this.usedMemory() + this.buffers.total + this.namesMemory()
  }

  /** Of what connections subscribe to, watch, track or wait for, and of their own names. */
  namesMemory(): number {
    return this.clients.tally.keptBytes + this.tracking.bytes
  }

  /** Names cannot be evicted, so they get at most half of maxmemory, or 1 MiB if that is more. */
  private fitsNames(bytes: number): boolean {
    const { maxmemoryBytes } = this.settings
    return maxmemoryBytes === 0 || this.namesMemory() + bytes <= Math.max(maxmemoryBytes / 2, 2 ** 20)
  }

  /** What `countedMemory` may reach: maxmemory, or less if the arena ends before that; 0 for no limit. */
  memoryLimit(): number {
    const { keyspace, settings } = this
    if (!keyspace.arena.crowded) return settings.maxmemoryBytes
    const most = Math.max(1, this.countedMemory() + keyspace.arena.vacant() + keyspace.held())
    return Math.min(most, settings.maxmemoryBytes || most)
  }

  /** The error for a write while memory is over that limit, else null. */
  memoryError(): string | null {
    const limit = this.memoryLimit()
    if (limit === 0 || this.countedMemory() <= limit) return null
    return limit === this.settings.maxmemoryBytes ? errors.oom : ARENA_FULL
  }

  /** The memory that is compared with maxmemory. */
  countedMemory(): number {
    const counted = this.totalMemory() - this.uncountedMemory()
    if (this.restorer?.has(clientState.closed)) this.restorer = null
    return this.restorer === null ? counted : Math.max(0, counted * (1 - RESTORE_SHARE) - RESTORE_BYTES)
  }

  /**
   * Bytes of used memory that do not count towards maxmemory, because evicting keys would not free them:
   * removed values that readers still need; output that slow replicas have not read; and what they make the
   * log keep beyond repl-backlog-size, to which the DELs of an eviction would only add; chunks that have
   * become part of their value. Nor do clients count that have a budget of their own.
   */
  uncountedMemory(): number {
    const { buffers, keyspace, replicationLog } = this
    const ofLog = Math.max(0, replicationLog.memory() - replicationLog.keep)
    const ofConnections = buffers.budget > 0 ? buffers.total : buffers.replicas
    return keyspace.held() + keyspace.chunks.doubled() + ofLog + ofConnections
  }

  /** Closes a client's connection: now, or after its pending replies. */
  close(client: Client, now: boolean): void {
    if (now) {
      client.transport.destroy()
      client.set(clientState.closed)
      client.cutAt ||= this.keyspace.state.steadyNow
    } else client.set(clientState.closeAfterReply)
  }
}
