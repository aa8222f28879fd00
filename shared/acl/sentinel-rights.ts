/**
 * Who may publish hellos. They tell sentinels where the primary and their peers are, and tell a server which
 * sentinels to ask for a handover; passwords and clients go to those addresses. ACL rules cannot exclude one
 * channel from `&*`, so the channel requires a right that every sentinel has and no application needs.
 *
 * Departs from Redis, where the permission for the channel is enough.
 */
import type { User } from './user.ts'

/** The commands by which a sentinel changes a server's role, and asks another sentinel for its vote. */
const OF_SENTINELS = [
  'slaveof',
  'replicaof',
  'sentinel|is-master-down-by-addr',
  'sentinel|is-primary-down-by-addr',
]

export function hasSentinelRights(user: User): boolean {
  return OF_SENTINELS.some(name => user.mayRun(name))
}
