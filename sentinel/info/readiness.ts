/** Whether a sentinel can do all its work (/readyz), and whether it should get clients (/servingz). */
import type { Readiness } from '../../shared/info/readiness.ts'
import type { Monitored } from './monitored.ts'

/** Ready: it is monitoring, and a failover of every master could be authorised. */
export function sentinelReadiness(masters: readonly Monitored[]): Readiness {
  const role = 'sentinel'
  if (masters.length === 0) return { ready: false, role, reason: 'no master is monitored' }
  const without = masters.find(master => !master.ckquorum.ok)
  if (without !== undefined) {
    return { ready: false, role, reason: `${without.name}: ${without.ckquorum.message}` }
  }
  return { ready: true, role, reason: `${masters.length} monitored, quorum can be reached` }
}

/** Clients ask a sentinel for the primary, which it can name without a quorum, and in TILT too. */
export function sentinelServing(masters: readonly Monitored[]): Readiness {
  return { ...sentinelReadiness(masters), ready: masters.length > 0 }
}
