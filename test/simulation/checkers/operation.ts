/* An entry of the history that the clients of a quorum run keep. */
interface Request {
  readonly client: string
  readonly server: string
  readonly list: string
  /** Virtual ms. The server has acted between the two, if it has replied. */
  readonly invokedAt: number
  readonly completedAt: number
  /** False before quorum writes are switched on everywhere, and on a connection that has opted out. */
  readonly promised: boolean
}

export interface Append extends Request {
  readonly kind: 'append'
  /** No other append has the same. */
  readonly element: string
  readonly outcome: 'unknown' | 'refused' | 'acknowledged'
  /** The length of the list, as an acknowledgement has told it. */
  readonly length: number
  /** Names the server's time as a primary; null if that has changed during the request. */
  readonly term: string | null
  /** Its connection has opted out of the promise, but the server needed its lease all the same. */
  readonly leased?: boolean
}

/** Reads that have failed are not kept. */
export interface Read extends Request {
  readonly kind: 'read'
  readonly elements: readonly string[]
  /** The server has called itself the primary just before and just after it. */
  readonly fromPrimary: boolean
}

export type Operation = Append | Read

export function describe(operation: Operation): string {
  const { client, server, list, invokedAt, completedAt } = operation
  const what = operation.kind === 'append' ? `append of ${operation.element} to` : 'read of'
  const seconds = (ms: number): string => (ms / 1000).toFixed(4)
  return `${client}'s ${what} ${list} at ${server} (${seconds(invokedAt)} to ${seconds(completedAt)})`
}
