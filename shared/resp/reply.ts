/** A reply of another process, as `RespClient` reports it. */

/** Bulk and simple strings are both strings, with one character per byte. */
export type Reply = string | number | null | ErrorReply | Reply[]

/** An error reply; its text without the leading `-` ("NOAUTH Authentication required."). */
export interface ErrorReply {
  readonly error: string
}

export function isError(reply: Reply): reply is ErrorReply {
  return typeof reply === 'object' && reply !== null && 'error' in reply
}
