/** What quorum writes ask of a server whose deployment is one of two sites (server/site). */

export interface SiteRules {
  /** Why requests must wait although there is a quorum, or null. */
  readonly hold: string | null
  /** Whether a primary must add nothing to the log. */
  readonly isSealed: boolean
  /** Why this server must not become the leader, or null. */
  readonly objection: string | null
  /** The error for a request that needs data, or null. */
  readonly refusal: string | null
  /** The replication ID of the only stream that a standby takes now. */
  readonly stream: string | undefined
  /** The state of the sync set has changed. */
  changed(): void
}
