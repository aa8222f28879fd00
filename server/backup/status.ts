/** What a server tells of its backups. */

/** What retention has left. */
export interface Window {
  /** Retention has deleted nothing after this time; 0 if that is not known yet. */
  readonly fromMs: number
  /** The end of the last history that it has deleted, or 0. */
  readonly cutMs: number
}

/** What an archiver knows of retention. */
export interface Upkeep extends Window {
  /** Why it fails; '' if it does not. */
  readonly problem: string
}

export const NO_UPKEEP: Upkeep = { fromMs: 0, cutMs: 0, problem: '' }

export interface BackupStatus {
  /** An absolute path, or a URL. */
  readonly location: string
  /** The folder within that location; null in a cluster until the shard has had slots. */
  readonly folder: string | null
  readonly isArchiving: boolean
  /** The size of the log that may not be in the store yet: in memory, and on the local disk. */
  readonly heldBytes: number
  readonly spooledBytes: number
  /** Why archiving fails; '' if it does not. A primary also tells that of its replica. */
  readonly problem: string
  /** The gaps that this process has seen begin, and the time of the last. */
  readonly gaps: number
  readonly lastGapMs: number
  /** Only a primary knows this, and in a cluster only one that has had slots. */
  readonly shard: {
    /** The address of the replica that archives; null for the primary itself. */
    readonly archiver: string | null
    /** The store has all writes up to this time; 0 if this process knows of no such time. */
    readonly restorableMs: number
    /** The time since then, or since the first write could have been made. */
    readonly ageMs: number
    /** The timeline of the last archived mark, if it is known. */
    readonly timeline: string | null
    readonly snapshotMs: number
    /** How far back retention has deleted nothing; null until it has looked. */
    readonly windowMs: number | null
    readonly retentionMs: number
    /** Whether it has deleted history within `demandedMs`. */
    readonly isShort: boolean
  } | null
}
