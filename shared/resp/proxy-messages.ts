/** What a proxy and a server agree on for subscribers; docs/internals/proxy.md describes the conversation. */

/** How the lines begin that a server puts between replies and messages. */
export const NOTES = {
  /** A mark follows, or nothing if the client's place has no name. */
  mark: '@at ',
  /** The next message is not in the log, and is not counted. */
  aside: '@aside',
  /** Messages may be missing; the reason follows. */
  gap: '@gap ',
  /** It gets the invalidations of another connection, which knows it by its ID. */
  bound: '@bound',
} as const

/** A SUBSCRIBE, PSUBSCRIBE or SSUBSCRIBE without a reply. */
export interface LateSubscription {
  /** Its place among the requests that follow, from 1. */
  readonly request: number
  /** The first is in upper case. */
  readonly words: readonly string[]
  /** How long it had waited when the last reply of this server arrived. */
  readonly ageMs: number
  readonly mayHaveRun: boolean
}

/** The argument of PROXY LISTEN, as JSON. Texts hold bytes, as Latin-1. */
export interface Listening {
  /** The last mark, and the number of messages since; '' and 0 without subscriptions. */
  readonly mark: string
  readonly heard: number
  /** For how long it had had subscriptions when the last reply of this server arrived. */
  readonly subscribedMs?: number | undefined
  readonly late: readonly LateSubscription[]
}
