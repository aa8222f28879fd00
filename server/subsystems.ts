/**
 * The parts of a node that are built on top of the engine. Commands that need one take a `NodeContext`, and
 * find it in `ctx.node`.
 */

import type { Client } from '../shared/client/client.ts'
import type { Args } from '../shared/resp/args.ts'
import type { BackupStatus } from './backup/status.ts'
import type { StorePort } from './backup/store.ts'
import type { Cluster } from './cluster/cluster.ts'
import type { SlotMigrations } from './cluster/migration/slot-migrations.ts'
import type { ProxyViews } from './cluster/routing/proxy-views.ts'
import type { Routing } from './cluster/routing/routing.ts'
import type { Deployment } from './deployment/deployment.ts'
import type { ServerContext } from './engine/context.ts'
import type { ThreadFigures } from './engine/stats.ts'
import type { Health } from './health/health.ts'
import type { Database } from './keyspace/database.ts'
import type { SharedLibraries } from './libraries/shared-libraries.ts'
import type { Restore } from './log/backup-notes.ts'
import type { Migrations } from './migration/migrations.ts'
import type { ReadHints } from './peers/read-hints.ts'
import type { Persistence } from './persistence/persistence.ts'
import type { Quorum } from './quorum/quorum.ts'
import type { KnownSentinel } from './replication/known-sentinels.ts'
import type { Replication } from './replication/replication.ts'
import type { ShutdownOptions } from './scheduler/shutdown-step.ts'
import type { Scripting } from './scripting/scripting.ts'
import type { ClusterSearch } from './search/cluster/attachment.ts'
import type { ShardQuery } from './search/cluster/shard-query.ts'
import type { Search } from './search/search.ts'
import type { Drift } from './shared-config/drift.ts'
import type { Sharing } from './shared-config/sharing.ts'
import type { LoadSite, Pairing } from './site/pairing.ts'
import type { Expressions, LoadPosix } from './values/array/expressions.ts'
import type { SearchKind } from './values/geo/search-kind.ts'
import type { parsePath } from './values/json/path.ts'
import type { Patterns } from './values/json/pattern.ts'
import type { ReadRequest } from './values/stream/read-options.ts'
import type { StreamId } from './values/stream/stream-id.ts'
import type { LoadChecks, Verifier } from './verify/verifier.ts'

type Run = (ctx: NodeContext, args: Args) => void

/** Of CLUSTER. */
export type LazySubcommand =
  | 'countFailureReports'
  | 'flushSlots'
  | 'meet'
  | 'migrateSlots'
  | 'replicate'
  | 'replyLinks'
  | 'replyMigrations'
  | 'replyNodes'
  | 'replyReplicas'
  | 'replyShards'
  | 'replySlots'
  | 'reset'
  | 'setConfigEpoch'
  | 'setSlot'
  | 'syncSlots'

/** Of `commands/rare.ts`. */
type RareCommand =
  | 'runArinfo'
  | 'runBitop'
  | 'runCopy'
  | 'runHgetex'
  | 'runHrandfield'
  | 'runHsetex'
  | 'runFailover'
  | 'runHotkeysGet'
  | 'runHotkeysStart'
  | 'runMemoryScan'
  | 'runMsetex'
  | 'runPfselftest'
  | 'runRestoreChunk'
  | 'runRestoreFinish'
  | 'runSlotStats'
  | 'runVrandmember'
  | 'runXautoclaim'
  | 'runXcfgset'
  | 'runXclaim'
  | 'runXinfoConsumers'
  | 'runXinfoGroups'
  | 'runXpending'
  | 'runXsetid'

/** Code of commands that is loaded at its first use. */
export interface LazyCode {
  arrays(): { replyMatches: Run; replyTotal: Run }
  blessings(): {
    changeBlessing(ctx: NodeContext, args: Args, isBlessed: boolean): void
    replyBlessing: Run
    scanBlessed: Run
  }
  readonly checks: LoadChecks
  cluster(): Record<LazySubcommand, (ctx: NodeContext, args: Args, cluster: Cluster) => void> & {
    assign(ctx: NodeContext, args: Args, cluster: Cluster, way: 'add' | 'del', width: 1 | 2): void
    keyByKeyRefusal(ctx: NodeContext, slot: number): string | null
  }
  combine(): {
    combineCommand(ctx: NodeContext, args: Args, operation: number): void
    storeCommand(ctx: NodeContext, args: Args, operation: number, event: string): void
    countCommand: Run
  }
  debug(): { runDebug: Run }
  fieldsets(): Record<'discard' | 'discardAll' | 'importHash' | 'prepare', Run>
  functions(): Record<
    | 'deleteLibrary'
    | 'flushLibraries'
    | 'listLibraries'
    | 'loadLibrary'
    | 'replyDump'
    | 'replyStats'
    | 'restoreLibraries',
    Run
  >
  geo(): { runSearch(ctx: NodeContext, args: Args, kind: SearchKind): void }
  increx(): { runIncrex: Run }
  json(): { readonly parsePath: typeof parsePath }
  lcs(): { replyCommon: Run }
  memberExpiry(): {
    addMembers: Run
    expireMembers(ctx: NodeContext, args: Args, seconds: boolean, relative: boolean, name: string): void
    persistMembers: Run
    replyTimes(ctx: NodeContext, args: Args, seconds: boolean, relative: boolean): void
  }
  migrations(): { readonly Migrations: typeof Migrations }
  moves(): Record<'runBzmove' | 'runZmove' | 'runZmovemember', Run>
  readonly posix: LoadPosix
  sites(): ReturnType<LoadSite> & {
    runSite(ctx: NodeContext, name: string, args: Args): void
    answerGreeting(ctx: NodeContext, args: Args): void
  }
  proxy(): { runProxy: Run }
  rare(): Record<RareCommand, Run> & {
    addMany(ctx: NodeContext, args: Args, isUnique: boolean): void
    addOne(ctx: NodeContext, args: Args, isUnique: boolean): void
    answerBackup(ctx: NodeContext, args: Args): boolean
    answerRestore(ctx: NodeContext, args: Args): boolean
    moveElements(ctx: NodeContext, args: Args, timeoutAt: number): void
    runBitfield(ctx: NodeContext, args: Args, readOnly: boolean): void
    tellFailovers(ctx: NodeContext, lines: string[]): void
  }
  readLimits(): {
    countsWithin(
      ctx: NodeContext,
      args: Args,
      request: ReadRequest,
      ids: readonly (StreamId | null)[],
    ): number[]
  }
  series(): {
    replyInfo: Run
    replyRange(ctx: NodeContext, args: Args, isReversed: boolean): void
    runQuery(ctx: NodeContext, command: string, args: Args): void
    readShardPart(ctx: NodeContext, words: readonly string[]): ShardQuery | null
  }
  similar(): { replySimilar: Run }
  sort(): { sortKey(ctx: NodeContext, args: Args, readOnly: boolean): void }
  memoryStats(): { replyStats: Run }
  streamInfo(): { replyStream: Run }
  xnack(): { runXnack: Run }
  xxh(): { digestOf(db: Database): string; contentId(args: Args, from: number): Uint8Array }
}

export interface Subsystems {
  readonly replication: Replication
  readonly quorum: Quorum
  readonly deployment: Deployment
  readonly readHints: ReadHints
  readonly pairing: Pairing
  readonly persistence: Persistence
  readonly health: Health
  readonly verifier: Verifier
  /** Those that watch this server. */
  sentinels(): KnownSentinel[]
  /** Null while `backup-to` asks for none. */
  readonly backups: {
    /** The history on this server's disk. It may be one from before `backup-to` named a store. */
    readonly ownStore: StorePort
    readonly disk: { readonly lackBytes: number }
    readonly misses: { watch(restorer: Client): void; takenBack(restorer: Client): number }
    status(): BackupStatus
    /** Before FLUSHDB, or with -1 FLUSHALL, deletes that many keys. Returns its time in the backups, or 0. */
    noteFlush(db: number, keys: number): number
    noteRestore(restore: Pick<Restore, 'sourceMs' | 'id' | 'isEnd'>): number
  } | null
  readonly scripting: Scripting
  readonly patterns: Patterns
  readonly search: Search
  /** Null outside a cluster. */
  readonly clusterSearch: ClusterSearch | null
  readonly libraries: SharedLibraries | null
  /** The regular expressions of ARGREP. */
  readonly expressions: Expressions
  /** Null without `shared-config`. */
  readonly sharing: Sharing | null
  readonly drift: Drift
  readonly migrations: Pick<Migrations, 'begin' | 'sockets'>
  /** Null without a cluster. */
  readonly routing: Routing | null
  readonly slotMigrations: SlotMigrations | null
  readonly proxyViews: ProxyViews | null
  readonly cluster: Cluster | null
  readonly serving: Serving
  /** Turns the client's connection into a proxy's trunk, and tells the proxy so; false if it cannot. */
  makeTrunk(client: Client): boolean
  readonly lazyCode: LazyCode
  readonly configFile: ConfigRewriter
  readonly shutdown: ShutdownControl
}

export type NodeContext = ServerContext<Subsystems>

/** How the network serves connections. */
export interface Serving {
  /** The threads beside the main one. */
  ioThreads(): readonly ThreadFigures[]
}

/** Writes the configuration back to its file. The result is null, or the system's reason for a failure. */
export interface ConfigRewriter {
  /** With `all`, also the directives at their defaults. */
  rewriteNow(all: boolean): string | null
  /** Clients are served meanwhile. */
  rewrite(done: (failure: string | null) => void): void
}

export interface ShutdownControl {
  /** Shuts the server down after this turn (SHUTDOWN); calls `onFailure` if it has to go on. */
  request(options: ShutdownOptions, onFailure: () => void): void
  /** Cancels a shutdown that is under way; false when there is none. */
  abort(): boolean
  /**
   * Restarts the program in this process after `delayMs` (DEBUG RESTART), after an orderly shutdown or at
   * once; calls `onFailure` if it has to go on.
   */
  restart(orderly: boolean, delayMs: number, onFailure: () => void): void
}
