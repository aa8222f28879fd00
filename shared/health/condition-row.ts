/** The form of a row in the table of conditions. */

export type Severity = 'critical' | 'warning'

export interface Row {
  /** `by role`: critical on a primary, a warning on a replica. */
  readonly severity: Severity | 'by role'
  /** A headline. */
  readonly cause: string
  /** `<server>` stands for the address of the process. */
  readonly remedy: string
  /** What a client's write meets while the condition is critical. */
  readonly writes?: 'refused' | 'delayed'
  /** /readyz is 503. So it is for any condition that a primary answers writes with. */
  readonly unready?: true
  /** A failover brings it about on all replicas, so it counts against none in an election. */
  readonly inFailover?: true
  /**
   * /servingz is 503: always, on a replica, or on a replica that may not answer with old data or has not been
   * ready since it loaded its data. That takes a pod out of its Service and halts a rolling update, so it is
   * only for a process whose clients are better off with another. A full memory, a hung storage system or an
   * expired certificate would take out all of them at once.
   */
  readonly sheds?: 'always' | 'replica' | 'stale'
  /** The alert for a condition that a process reports of itself. */
  readonly alert?: string
}

export const WAIT = 'It ends by itself.'
