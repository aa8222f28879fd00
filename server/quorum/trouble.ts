/** The states of a server, and what is wrong in them, in words for INFO, the log and NOREPLICAS. */

import { nameOf } from '../peers/address.ts'
import type { Follower } from './follower.ts'
import { foreignSentinel, foundingObstacle } from './founding.ts'
import type { Leader } from './leader.ts'
import type { Leadership } from './leadership.ts'
import type { Parts } from './parts.ts'
import type { Rivals } from './rivals.ts'
import { majority, type SyncSet } from './sync-set.ts'

/** With INFO's names; docs/guarantees.md explains them. */
export type QuorumState =
  | 'off'
  | 'pending'
  | 'forming'
  | 'outsider'
  | 'leader'
  | 'isolated'
  | 'candidate'
  | 'follower'

export interface Condition {
  readonly state: QuorumState
  readonly parts: Parts
  readonly follower: Follower
  readonly leadership: Leadership
  readonly rivals: Rivals
}

/** Null if nothing is. */
export function troubleOf({ follower, leadership, parts, rivals, state }: Condition): string | null {
  const { file, replication, server } = parts
  const { leader } = leadership
  if (state === 'off') return null
  if (server.loading) return 'the data is being loaded'
  if (file.failure !== null) return `the state file cannot be written: ${file.failure}`
  if (rivals.other !== null) {
    return (
      'servers that had lost their disks have founded a second sync set, and both sets have confirmed ' +
      'writes: run QUORUM ACCEPT-LOSS on the server whose data counts'
    )
  }
  if (state === 'outsider') return 'the replicas have a sync set that this server has lost or never had'
  if (state === 'pending' && replication.isReplica())
    return 'the primary has not taken this server into a sync set'
  if (state === 'pending' || state === 'forming') {
    return (
      foundingObstacle(parts, server.settings.quorumWrites) ??
      `the replicas have not joined the sync set yet${failedLink(parts)}`
    )
  }
  if (leader !== null) return troubleOfLeader(parts, leader, file.state.set!)
  if (state === 'candidate') return leadership.election?.obstacle ?? 'another server stands for election'
  return follower.leader === null ? 'no leader is heard' : null
}

function troubleOfLeader(parts: Parts, leader: Leader, set: SyncSet): string | null {
  const { file, server } = parts
  const { length } = set.members
  const heard = set.members.filter(({ id }) => id === file.state.id || leader.isOnline(leader.contact(id)))
  if (!leader.hasLease) {
    if (heard.length >= majority(set)) return 'the members have not renewed the lease in time'
    return `${heard.length} of ${length} members answer, ${majority(set)} are needed${failedLink(parts)}`
  }
  const least = server.store.number('quorum-min-servers')
  if (length < least) return `the sync set has only ${length} of ${least} servers (quorum-min-servers)`
  return foreignSentinel(parts)
}

/** An error that another server has answered, in brackets; or ''. */
export function failedLink({ links }: Parts): string {
  const link = links.all().find(({ failure }) => failure?.startsWith('-'))
  if (link === undefined) return ''
  const hint = /^-NO(AUTH|PERM)/.test(link.failure!) ? ' See masteruser and masterauth on this server.' : ''
  return ` (${nameOf(link.address)} answers ${link.failure!.slice(1)}${hint})`
}
