/** What a server tells of its backups. */
export interface BackupStatus {
  /** An absolute path, or a URL. */
  readonly location: string
  readonly isArchiving: boolean
  readonly heldBytes: number
  /** Why archiving fails; '' if it does not. A primary also tells that of its replica. */
  readonly problem: string
  /** Only a primary knows this, and in a cluster only one that has had slots. */
  readonly shard: {
    /** The address of the replica that archives; null for the primary itself. */
    readonly archiver: string | null
    /** The store has all writes up to this time; 0 if this process knows of no such time. */
    readonly restorableMs: number
    /** The time since then, or since the first write could have been made. */
    readonly ageMs: number
    /** That of the last archived mark, if it is known. */
    readonly timeline: string | null
    readonly snapshotMs: number
  } | null
}
