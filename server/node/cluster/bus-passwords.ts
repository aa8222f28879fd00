/** The passwords with which nodes prove who they are on the bus; see `server/cluster/bus/guard.ts`. */
import { NODE_USER } from '../../../shared/acl/node-user.ts'
import { hashOf, type User } from '../../../shared/acl/user.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Objection } from '../../../shared/config/change.ts'
import type { BusPasswords } from '../../cluster/world.ts'
import type { Server } from '../../engine/server.ts'
import { isMemberUser } from '../../replication/rights.ts'

/** Whether the bus has a check of its own, which comes before the first packet. */
export function hasTlsOrSecret({ store }: Server): boolean {
  return store.bool('tls-cluster') || store.text('cluster-secret') !== ''
}

export const BUS_PROTECTION: readonly string[] = [
  'cluster-bus-port-protected-mode',
  'tls-cluster',
  'cluster-secret',
]

/** Null if these directives go together. */
export function unmetProtection(server: Server): Objection | null {
  if (!server.store.bool('cluster-bus-port-protected-mode') || hasTlsOrSecret(server)) return null
  return { reason: 'cluster-bus-port-protected-mode yes needs tls-cluster yes, or a cluster-secret' }
}

export function busPasswords(server: Server): BusPasswords {
  const { store, host } = server
  const mayMeet = (user: User): boolean => user.mayRun('cluster|meet')
  // Of most passwords a server has only the hashes.
  const keys = (): string[] => {
    const masterauth = store.text('masterauth')
    // The hashes of shared users are in every backup.
    const isForNodes = store.bool('shared-config') && store.text('masteruser') === NODE_USER
    const trusted = host.users
      .all()
      .filter(user => !isForNodes || user.name === NODE_USER)
      .filter(user => user.enabled && (mayMeet(user) || isMemberUser(server, user)))
    const own = masterauth === '' ? [] : [hashOf(latin1Bytes(masterauth))]
    return [...new Set([...own, ...trusted.flatMap(user => user.hashes())])]
  }
  const areOffered = (): boolean => {
    const { users } = host
    const isClosed = users.passwordNeeded || (!mayMeet(users.default) && keys().length > 0)
    return isClosed && !hasTlsOrSecret(server)
  }
  return { keys, areOffered, areDemanded: () => store.bool('cluster-bus-auth') && areOffered() }
}
