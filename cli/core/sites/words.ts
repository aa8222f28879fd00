/** Sites in sentences for operators. */
import { type DeploymentRecord, membersOf } from '../../../shared/replication/deployment.ts'
import type { SiteRole } from '../../../shared/replication/sites.ts'
import { addressText } from '../io/address.ts'

/** As the target of a tool. */
export function sentinelsOf(record: DeploymentRecord): string {
  return membersOf(record, 'sentinel').map(addressText).join()
}

/** `the site at db-1:26379`. */
export function siteName(record: DeploymentRecord): string {
  return `the site at ${addressText(membersOf(record, 'sentinel')[0] ?? record.members[0]!)}`
}

/** What follows "this site". */
export const STANDING: Readonly<Record<SiteRole, string>> = {
  active: 'is the active one',
  standby: 'is the standby',
  candidate: 'is taking over, and has no primary yet',
  sealed:
    'has stopped for a switch, and waits for the other to take over; ' +
    'if that is gone, see "holdfast site promote"',
  deposed:
    'has stopped, since the other was promoted or founded anew; "holdfast site rejoin" makes it the standby',
  detached:
    'was detached, and gets no writes; see "holdfast site promote" to use it by itself, ' +
    'or empty its directories to pair it again',
}

export const WAITING: string =
  'was the active one, and serves when the other says that it was not promoted meanwhile; start the other, ' +
  'or, if it is gone or was not promoted, run "holdfast site promote --force"'
