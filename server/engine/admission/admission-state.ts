/** What the checks ask of replication, eviction and persistence. */
export interface AdmissionState {
  /** Our primary's address, as `host:port`. */
  primary(): string
  /** The link to it is up and the data complete. */
  linkUp(): boolean
  /** Under quorum writes: we are a replica without keys that has not got its primary's yet. */
  awaitsData(): boolean
  /** How many replicas have answered within min-replicas-max-lag. */
  goodReplicas(): number
  /** Evicts keys by the configured policy; true when memory is below the limit afterwards. */
  makeRoom(): boolean
  /** See `Eviction.evictUntil`. */
  evictUntil(isEnough: () => boolean, bytes: number): void
  /** The error that refuses writes while saves or appends fail, or null. */
  diskError(): string | null
  /** Whether its site is not the active one of two. */
  isStandby?(): boolean
}
