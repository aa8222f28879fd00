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
 * Our servers publish the answer in INFO replication. For Redis, Valkey and our earlier releases it is
 * derived from the sections persistence, replication, quorum, health and cluster; a section that is missing
 * raises no objection.
 */
export function authorityOf(info: Fields): ReportedAuthority {
  const state = STATES.find(each => each === info.authority_state)
  if (state !== undefined) return { state, reason: info.authority_reason ?? '' }
  if (info.loading === '1') return { state: 'loading', reason: '' }
  const fence = fenceIn(info)
  if (fence !== null) return { state: 'fenced', reason: fence }
  if (info.role !== 'master') return { state: 'replica', reason: '' }
  const doubt = doubtIn(info)
  return doubt === null ? { state: 'primary', reason: '' } : { state: 'unconfirmed', reason: doubt }
}

function fenceIn(info: Fields): string | null {
  const { deployment_state: deployment, site_role: site } = info
  if (info.damage_withholds_data === '1') return 'it has started on damaged files'
  if (site === 'deposed' || site === 'detached') return `its site is ${site}`
  if (site === 'standby' && info.site_has_data === '0') return 'it has no data of the active site yet'
  if ((deployment === 'unfounded' || deployment === 'outsider') && info.cluster_enabled !== '1')
    return 'it has no record of its deployment'
  const isRemoved = Object.values(info).some(value => value?.startsWith('code=removed,'))
  return isRemoved ? 'it was removed from its deployment' : null
}

/** A primary whose quorum is `pending` has no sync set yet, and serves asynchronously. */
function doubtIn(info: Fields): string | null {
  const { quorum_state: quorum = 'pending', site_role: site } = info
  if (site === 'sealed' || site === 'candidate' || info.site_doubt)
    return info.site_trouble || 'its site is not serving'
  const serves = quorum === 'pending' || quorum === 'leader'
  return serves ? null : info.quorum_trouble || `its quorum state is ${quorum}`
}
