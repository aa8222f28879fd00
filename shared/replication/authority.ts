/** Whether a server may serve data now, as other processes learn it from INFO. */

/**
 * INFO's `authority_state`.
 * - `loading`: it is loading its data.
 * - `fenced`: it must not serve the data that it has, in either role. Clients get MASTERDOWN.
 * - `replica`: it follows a primary, or tries to.
 * - `unconfirmed`: it has the role of a primary, but cannot be sure that it is the only one. Requests wait.
 * - `primary`: it serves as the primary.
 */
const STATES = ['loading', 'fenced', 'replica', 'unconfirmed', 'primary'] as const
export type AuthorityState = (typeof STATES)[number]

interface ReportedAuthority {
  readonly state: AuthorityState
  /** A clause that says why it is `fenced` or `unconfirmed`; '' in the other states. */
  readonly reason: string
}

type Fields = Readonly<Record<string, string | undefined>>

/**
 * Our servers publish the answer in INFO replication. For Redis and Valkey it needs the section persistence
 * too.
 */
export function authorityOf(info: Fields): ReportedAuthority {
  const state = STATES.find(each => each === info.authority_state)
  if (state !== undefined) return { state, reason: info.authority_reason ?? '' }
  if (info.loading === '1') return { state: 'loading', reason: '' }
  return { state: info.role === 'master' ? 'primary' : 'replica', reason: '' }
}
