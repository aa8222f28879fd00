/** Which versions of the record a primary accepts, and which it makes by itself. */
import {
  type DeploymentMember,
  type DeploymentRecord,
  votersOf,
} from '../../shared/replication/deployment.ts'
import { type Address, nameOf } from '../peers/address.ts'
import { MEMBERS_MAX, type Member, sameAddress } from '../quorum/sync-set.ts'
import type { Present } from './presence.ts'

const ENTRIES_MAX = 128

type Identified = Pick<DeploymentMember, 'id'>

export function isAmong(servers: readonly Identified[], { id }: Identified): boolean {
  return id !== undefined && servers.some(each => each.id === id)
}

/**
 * The record with the servers as they are now: a known ID moves to its new address, and a new ID at a listed
 * address takes that entry. Each gets its machine. Returns its argument if nothing has changed.
 */
export function tracked(record: DeploymentRecord, present: Present): DeploymentRecord {
  const members = [...record.members]
  const indexOf = (test: (entry: DeploymentMember) => boolean): number =>
    members.findIndex(entry => entry.kind === 'server' && test(entry))
  for (const server of present) {
    const at = indexOf(({ id }) => id === server.id)
    const entry = members[at]
    const placeOf = ({ host, port }: Member): Address => ({ host: host || entry!.host, port })
    if (!entry || present.some(each => each.id === entry.id && sameAddress(entry, placeOf(each)))) continue
    // No address is listed twice: its former holder gets the one that is left, until it shows its own.
    const former = indexOf(each => sameAddress(each, placeOf(server)))
    if (former >= 0 && present.some(each => each.id === members[former]!.id && sameAddress(each, server)))
      continue
    if (former >= 0) members[former] = { ...members[former]!, host: entry.host, port: entry.port }
    members[at] = { ...entry, ...placeOf(server) }
  }
  for (const server of present.filter(each => !isAmong(members, each))) {
    const at = indexOf(entry => sameAddress(entry, server) && !isAmong(present, entry))
    if (at >= 0) members[at] = { ...members[at]!, id: server.id }
  }
  for (const [at, entry] of members.entries()) {
    const machine = present.find(({ id }) => id === entry.id)?.machine
    if (machine !== undefined && machine !== (entry.announcedMachine ?? ''))
      members[at] = { ...entry, announcedMachine: machine || undefined }
  }
  return members.every((each, i) => each === record.members[i]) ? record : { ...record, members }
}

/** What is wrong with a record in itself, or null. */
export function flawOf(record: DeploymentRecord): string | null {
  const { members } = record
  const { length } = votersOf(record)
  if (members.length > ENTRIES_MAX) return `it has more than ${ENTRIES_MAX} members`
  if (length < 1 || length > MEMBERS_MAX) return `it has ${length} voters, and needs 1 to ${MEMBERS_MAX}`
  const twice = members.find((member, i) =>
    members.slice(0, i).some(other => sameAddress(other, member) || isAmong([other], member)),
  )
  return twice === undefined ? null : `it lists ${nameOf(twice)} twice`
}

function absenceOf(voters: readonly DeploymentMember[], present: Present): string | null {
  const absent = voters.filter(voter => !isAmong(present, voter)).map(nameOf)
  return absent.length === 0 ? null : `not in sync with this primary: ${absent.join(', ')}`
}

export function hasMajority(record: DeploymentRecord, present: Present): boolean {
  const voters = votersOf(record)
  return 2 * voters.filter(voter => isAmong(present, voter)).length > voters.length
}

/** Why its voters cannot become a sync set now, or null. */
export function obstacleToSet(record: DeploymentRecord, present: Present): string | null {
  const absence = absenceOf(votersOf(tracked(record, present)), present)
  if (absence !== null) return `voters are ${absence}`
  return hasMajority(record, present) ? null : 'most voters have lost their disks'
}

/** The error for DEPLOYMENT FOUND, or null. `last` is of a founding that has not led to a sync set here. */
export function refuseFounding(
  record: DeploymentRecord,
  last: DeploymentRecord | null,
  present: Present,
): string | null {
  const voters = votersOf(record)
  if (!isAmong(voters, present[0]))
    return 'TRYAGAIN the record lacks the member ID of this primary as a voter'
  if (last !== null && record.generation <= last.generation)
    return `TRYAGAIN the deployment is at generation ${last.generation} already`
  const bound = last === null || !isAmong(last.members, present[0]) ? [] : votersOf(last)
  const omitted = bound.find(old => !isAmong(voters, old) && !voters.some(each => sameAddress(each, old)))
  if (omitted !== undefined)
    return `ERR the earlier founding has ${nameOf(omitted)}, which may have completed it`
  const absence = absenceOf(voters, present)
  return absence === null ? null : `TRYAGAIN voters are ${absence}`
}

/** The error for DEPLOYMENT SET, or null. */
export function refuseChange(
  record: DeploymentRecord,
  last: DeploymentRecord,
  present: Present,
): string | null {
  if (record.generation !== last.generation || record.version !== last.version + 1)
    return `TRYAGAIN the record is at version ${last.version} of generation ${last.generation}`
  const [before, after] = [votersOf(last), votersOf(record)]
  if (isAmong(before, present[0]) && !isAmong(after, present[0]))
    return 'ERR the primary cannot lose its vote: fail over first'
  const added = after.filter(voter => !isAmong(before, voter))
  const absence = absenceOf(added, present)
  if (absence !== null) return `TRYAGAIN new voters are ${absence}`
  // Without quorum writes the majority may be gone already, and changes are the way back.
  const costsMajority = hasMajority(last, present) && !hasMajority(record, present)
  return costsMajority ? 'ERR no majority of these voters is in sync with this primary' : null
}
