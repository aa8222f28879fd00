/*
 * The package's interface for tests: real servers and appliances on free ports. docs/testing.md has examples.
 */
/// <reference lib="esnext.disposable" />

/** One argument of a directive. `true` and `false` stand for yes and no. */
export type Argument = string | number | boolean

/**
 * Directives by name. A value is what CONFIG SET takes, or a list of arguments, or a list of such lists for a
 * directive that is repeated: `{ maxmemory: '10mb', user: ['app', 'on', '>secret', '~*', '+@all'] }`.
 */
export type Directives = Readonly<
  Record<string, Argument | readonly Argument[] | readonly (readonly Argument[])[] | undefined>
>

export interface ServerOptions {
  /** Default: a free port. */
  port?: number | undefined
  /**
   * The directory for RDB and append only files; it is kept. Default: a temporary one, which stop() removes.
   */
  dir?: string | undefined
  /** The password of the default user; a random one by default, and '' for none. */
  password?: string | undefined
  config?: Directives | undefined
  /** How long a start, a failover or another change may take. Default: 60000. */
  timeoutMs?: number | undefined
}

/** A server or a sentinel, in a process of its own. It does not keep your process alive, and ends with it. */
export interface Server extends AsyncDisposable {
  readonly host: string
  /** Stays the same after a restart. */
  readonly port: number
  /** `redis://127.0.0.1:port`, with the password if there is one. */
  readonly url: string
  /** For ioredis: `new Redis(server.options)`. */
  readonly options: { host: string; port: number; password?: string }
  readonly dir: string
  /** Undefined while the process is not running. */
  readonly pid: number | undefined
  /** Everything that the process has logged. */
  log(): string
  /** A crash: ends the process with SIGKILL. Its files and its port are kept for restart(). */
  kill(): Promise<void>
  /** Shuts the process down if it is running, and starts it again. Resolves when it has loaded its data. */
  restart(): Promise<void>
  /** A hang: the process keeps its connections but does nothing, until resume(). */
  pause(): void
  resume(): void
  /** Ends the process for good. A server with a `dir` of yours shuts down cleanly. */
  stop(): Promise<void>
}

export interface ApplianceOptions {
  /** The name under which the sentinels monitor the primary. Default: mymaster. */
  name?: string | undefined
  /** Default: 2. */
  replicas?: number | undefined
  /** Default: 3. A majority of them is the quorum. */
  sentinels?: number | undefined
  /** The password of the servers' default user; a random one by default, and '' for none. */
  password?: string | undefined
  /** The password of the sentinels' default user; that of the servers by default, and '' for none. */
  sentinelPassword?: string | undefined
  /**
   * With `receipt`, `durable` or `fsync` no failover loses an acknowledged write; a majority of the servers
   * must run. It needs two replicas or more. Default: `durable`, but `no` with fewer replicas.
   */
  quorumWrites?: 'no' | 'optional' | 'receipt' | 'durable' | 'fsync' | undefined
  /** A cache, as with `holdfast up --cache`: it evicts at 256mb, has no data files, and restarts empty. */
  cache?: boolean | undefined
  /**
   * Makes it the standby site of that appliance, which needs `quorumWrites`. The other options default to
   * that one's.
   */
  standbyOf?: Appliance | undefined
  /** For every server. `appendonly` is on unless you turn it off. */
  config?: Directives | undefined
  /** How long a primary may be silent. A killed one is noticed sooner. Default: 5000. */
  downAfterMs?: number | undefined
  /** How long a start, a failover or another change may take. Default: 60000. */
  timeoutMs?: number | undefined
}

/** A primary, replicas, sentinels and a proxy. Nodes that end are not started again unless you say so. */
export interface Appliance extends AsyncDisposable {
  readonly name: string
  /** That of the proxy, with the password: any client keeps its connection there through failovers. */
  readonly url: string
  readonly proxy: Server
  /** The first one starts as the primary. */
  readonly servers: Server[]
  readonly sentinels: Server[]
  /** For ioredis, which then follows failovers: `new Redis(appliance.options)`. */
  readonly options: {
    name: string
    sentinels: { host: string; port: number }[]
    password?: string
    sentinelPassword?: string
  }
  /** The server that the sentinels agree on. A standby site has none. */
  primary(): Promise<Server>
  /** The other servers that are running. */
  replicas(): Promise<Server[]>
  /** A planned handover. Resolves with the new primary when the others follow it. */
  failover(): Promise<Server>
  /** Makes this the active one of two sites, without a loss. Resolves with its primary. */
  switchSite(): Promise<Server>
  /** The same by force, for when the other site is gone. */
  promoteSite(): Promise<Server>
  /** Makes this site the standby, after the other was promoted. */
  rejoinSite(): Promise<void>
  /**
   * Kills a node, by default the primary, and resolves with it. If a primary can be replaced, that has
   * happened by then.
   */
  kill(node?: Server): Promise<Server>
  /** Restarts a node, by default all that are not running, and waits until the appliance is healthy. */
  restart(node?: Server): Promise<void>
  /**
   * Waits until the nodes that are running and not paused have one primary, follow it and know each other.
   */
  healthy(): Promise<void>
  /** Ends all nodes and removes their files. */
  stop(): Promise<void>
}

export interface ClusterOptions
  extends Omit<ApplianceOptions, 'name' | 'sentinels' | 'sentinelPassword' | 'standbyOf'> {
  /** Makes the appliance a cluster. A killed primary is replaced only with three shards, or quorum writes. */
  shards: number
  /** Of each shard; may be 0. Default: 2. */
  replicas?: number | undefined
  /** For every server, but `cross-shard-writes` and `pipeline-order` are for the proxy. */
  config?: Directives | undefined
}

/** A primary of a cluster and its replicas. */
export interface Shard {
  /** The first one starts as the primary. */
  readonly servers: Server[]
  /** Those that it starts with. */
  readonly slots: readonly [first: number, last: number]
  /** The server that the nodes agree on. */
  primary(): Promise<Server>
  /** The other servers that are running. */
  replicas(): Promise<Server[]>
  /** A planned handover. Resolves with the new primary when all nodes know it. */
  failover(): Promise<Server>
  /** Kills the primary, and resolves with it. If it can be replaced, that has happened by then. */
  kill(): Promise<Server>
}

/** A cluster with even shards, and a proxy. Nodes that end are not started again unless you say so. */
export interface ClusterAppliance extends AsyncDisposable {
  /** That of the proxy, with the password: a plain client reaches all shards there, through failovers. */
  readonly url: string
  readonly proxy: Server
  /** In the order of their slots. */
  readonly shards: Shard[]
  readonly servers: Server[]
  /** The addresses of all servers. */
  readonly seeds: { host: string; port: number }[]
  /** For ioredis: `new Cluster(cluster.seeds, cluster.options)`. */
  readonly options: { redisOptions: { password?: string } }
  /** The shard that starts with the key's slot. */
  shardOf(key: string | Uint8Array): Shard
  /** That of each shard. */
  primaries(): Promise<Server[]>
  /** Kills a node, and resolves with it. If a primary can be replaced, that has happened by then. */
  kill(node: Server): Promise<Server>
  /** Restarts a node, by default all that are not running, and waits until the cluster is healthy. */
  restart(node?: Server): Promise<void>
  /** Waits until the nodes that are running and not paused serve all slots, are in sync and agree. */
  healthy(): Promise<void>
  /** Ends all nodes and removes their files. */
  stop(): Promise<void>
}

/** Resolves when the server accepts commands. If it does not start, the error contains its log. */
export function startServer(options?: ServerOptions): Promise<Server>

/** Resolves when the cluster is healthy. */
export function startAppliance(options: ClusterOptions): Promise<ClusterAppliance>
/** Resolves when the appliance is healthy. */
export function startAppliance(options?: ApplianceOptions): Promise<Appliance>
