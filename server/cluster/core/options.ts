/** The directives that the core reads. Times are ms. */

/** What the record of our shard makes of us; null without one. An unlisted node counts as a learner. */
export type Standing = 'voter' | 'drained' | 'learner' | null

export interface Options {
  readonly nodeTimeout: number
  readonly pingInterval: number
  readonly manualFailoverTimeout: number
  /** How long a forgotten node is kept out. */
  readonly banTime: number
  /** The oldest data with which a replica stands for election. */
  readonly dataAgeMax: number
  readonly gossipPercent: number
  readonly migrationBarrier: number
  readonly allowsReplicaMigration: boolean
  readonly requiresFullCoverage: boolean
  readonly noFailover: boolean
  readonly noFailoverIfEmpty: boolean
  readonly standing: Standing
  readonly fastFailover: boolean
  /** `cache-mode`: a shard that has lost its sync set goes on without it. */
  readonly isCache: boolean
  /** Whether the bus has TLS. */
  readonly tls: boolean
  readonly announced: Announced
}

/**
 * What we tell the others of ourselves; see `ClusterNode`. With `ip` '' they use the address that they see.
 */
interface Announced {
  readonly ip: string
  readonly tcpPort: number
  readonly tlsPort: number
  readonly busPort: number
  readonly hostname: string
  readonly humanName: string
  readonly clientIpv4: string
  readonly clientIpv6: string
  readonly clientPort: number
  readonly clientTlsPort: number
}
