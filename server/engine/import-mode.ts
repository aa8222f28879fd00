/**
 * `import-mode`: a tool copies the keys of another server here, and that server decides when they expire or
 * are evicted. So this one, like a replica, hides expired keys and deletes none of its own accord.
 */
import { type Client, clientState } from '../../shared/client/client.ts'
import { flagBit } from '../../shared/command/entry.ts'
import type { ImportRole } from '../keyspace/keyspace-state.ts'
import type { Server } from './server.ts'

/** maxmemory-policy as it applies now. */
export function evictionPolicy({ keyspace: { state }, settings }: Server): string {
  return state.importing !== null && !state.isReplica ? 'noeviction' : settings.maxmemoryPolicy
}

/**
 * The role of the client whose command is running; null between commands. Another client's write must delete
 * the expired keys that it meets, also those that it only reads: our replicas would see them.
 */
export function importRole(client: Client | null): ImportRole {
  if (client === null) return 'reader'
  if (client.has(clientState.importSource)) return 'source'
  const flags = client.lastCommand?.flags ?? 0
  return (flags & (flagBit.write | flagBit.may_replicate)) === 0 ? 'reader' : 'writer'
}
