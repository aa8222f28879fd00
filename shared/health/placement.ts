/**
 * On which machine each process runs. The first of these counts: what the operator has put into the record,
 * what the process announces (HOLDFAST_MACHINE), what the sentinels or the record remember of a silent one,
 * what another process at its host announces, and the host of its address. Its zone is what it announces
 * (HOLDFAST_ZONE), or what the sentinels remember.
 */
import type { DeploymentMember, DeploymentRecord } from '../replication/deployment.ts'
import type { Fields } from './fields.ts'
import { addressOf, recordIn } from './listing.ts'
import { answerOf, type Observation, whereIn } from './observation.ts'

export interface Placement {
  readonly record: DeploymentRecord | null
  /** By address; '' for a process that answers, and announces none. */
  readonly announced: ReadonlyMap<string, string>
  /** The same for zones. */
  readonly zones: ReadonlyMap<string, string>
}

export function hostIn(address: string): string {
  return address.replace(/:\d+$/, '').replace(/^\[|\]$/g, '')
}

/** The same for all names of the loopback interface, and for unix sockets. */
export function machineByAddress(address: string): string {
  return hostIn(address).replace(/^(localhost|::1|\/.*|)$/, '127.0.0.1')
}

export function placementIn(seen: Pick<Observation, 'servers'> & Partial<Observation>): Placement {
  const { servers, sentinels = [] } = seen
  const record = recordIn(seen)
  const announced = new Map<string, string>()
  const zones = new Map<string, string>()
  const hear = (where: string, info: Fields | null | undefined, id: string | undefined): void => {
    if (!info?.holdfast_machine && !info?.holdfast_zone && !info?.run_id) return
    const entry = record?.members.find(each => id && each.id === id)
    for (const address of [where, entry ? addressOf(entry) : where]) {
      announced.set(address, info.holdfast_machine ?? '')
      zones.set(address, info.holdfast_zone ?? '')
    }
  }
  for (const entry of record?.members ?? [])
    if (entry.announcedMachine) announced.set(addressOf(entry), entry.announcedMachine)
  for (const view of sentinels.map(answerOf).filter(each => each !== null))
    for (const row of [view.primary, ...view.replicas, ...view.sentinels, ...(view.proxies ?? [])]) {
      if (row.machine) announced.set(whereIn(row), row.machine)
      if (row.zone) zones.set(whereIn(row), row.zone)
    }
  for (const each of servers) hear(each.where, answerOf(each), answerOf(each)?.deployment_member_id)
  for (const each of sentinels) hear(each.where, answerOf(each)?.info, answerOf(each)?.id)
  return { record, announced, zones }
}

/** @param where the address by which the observer knows the process */
export function machineOf({ record, announced }: Placement, where: string, entry?: DeploymentMember): string {
  const address = entry === undefined ? where : addressOf(entry)
  const host = hostIn(address)
  return (
    (entry ?? record?.members.find(each => each.host === host))?.machine ||
    announced.get(where) ||
    announced.get(address) ||
    announced.entries().find(([other, machine]) => machine !== '' && hostIn(other) === host)?.[1] ||
    machineByAddress(address)
  )
}
