/** What is wrong with quorum writes, in words for INFO, the log and NOREPLICAS. */

import type { OwnCode } from '../../shared/health/own-conditions.ts'
import { nameOf } from '../peers/address.ts'
import { lackOfRecord } from './founding.ts'
import type { QuorumStatus } from './status.ts'
import { majority } from './sync-set.ts'

/** The condition of a server that neither leads nor follows a leader with all its data. */
export function conditionOf({ foundingObstacle, isHalted, leader, state }: QuorumStatus): OwnCode {
  if (state === 'isolated' || state === 'outsider') return 'outside-sync-set'
  if (isHalted) return 'possible-loss'
  if (state === 'forming') return foundingObstacle?.kind === 'no-record' ? 'not-founded' : 'sync-set-forming'
  return state === 'follower' && leader !== null ? 'not-intact' : 'no-leader'
}

/** Null if nothing is. */
export function troubleOf(status: QuorumStatus): string | null {
  const { saveFailure, state } = status
  if (state === 'off') return null
  if (status.loading) return 'the data is being loaded'
  if (saveFailure !== null) return `the state file cannot be written: ${saveFailure}`
  if (state === 'outsider') return 'the replicas have a sync set that this server has lost or never had'
  if (state === 'pending' && status.isReplica) return 'the primary has not taken this server into a sync set'
  if (state === 'pending' || state === 'forming') {
    return (
      status.foundingObstacle?.text ?? `the replicas have not joined the sync set yet${failedLink(status)}`
    )
  }
  if (status.leading !== null) return troubleOfLeader(status)
  if (state === 'campaigning') return status.electionObstacle ?? 'another server stands for election'
  return status.leader === null ? 'no leader is heard' : null
}

function troubleOfLeader(status: QuorumStatus): string | null {
  const { answering, hasLease } = status.leading!
  const { length } = status.set!.members
  const needed = majority(status.set!)
  if (!hasLease) {
    if (answering >= needed) return 'the members have not renewed the lease in time'
    return `${answering} of ${length} members answer, ${needed} are needed${failedLink(status)}`
  }
  if (status.voters === null) return lackOfRecord(true)
  if (length < status.voters) return `the sync set has only ${length} of ${status.voters} voters`
  return status.foreignSentinel
}

/** Why a link to another server fails although that runs, in brackets; or ''. */
export function failedLink({ expiredAt, refusal }: QuorumStatus): string {
  if (expiredAt !== null) return ` (TLS with ${nameOf(expiredAt)} fails: a certificate has expired)`
  if (refusal === null) return ''
  const hint = /^NO(AUTH|PERM)/.test(refusal.error) ? ' See masteruser and masterauth on this server.' : ''
  return ` (${nameOf(refusal.address)} answers ${refusal.error}${hint})`
}
