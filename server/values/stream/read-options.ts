/** What a request of XREAD or XREADGROUP asks for. */

export interface ReadRequest {
  /** BLOCK: how long to wait in ms, 0 for ever; -1: not at all. */
  timeoutMs: number
  /** COUNT: the most entries of each stream. */
  most: number
  /** MAXCOUNT and MAXSIZE: the most entries and bytes of the whole reply. */
  maxCount: number
  maxSize: number
  /** Argument of the first key, and number of keys; their IDs follow. */
  keyAt: number
  keyCount: number
  /** Argument of the group's name, followed by the consumer's; 0 for none. */
  groupAt: number
  noAck: boolean
  /** CLAIM: entries that have been pending for this many ms are claimed first; -1: none. */
  claimIdle: number
}
