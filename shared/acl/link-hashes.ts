/** The passwords from which the key of an encrypted link may be derived (io/tls/link-key.ts). */
import { latin1Bytes } from '../bytes/text.ts'
import { NODE_USER } from './node-user.ts'
import { hashOf } from './user.ts'
import { DEFAULT_USER, type Users } from './users.ts'

/**
 * Their hashes. A key gives no rights, because the caller logs in afterwards.
 * @param named the user that the caller has named
 * @param own the passwords with which this process logs in to servers
 */
export function linkHashes(users: Users, named: string, own: readonly string[]): string[] {
  const ofUsers = [named, NODE_USER, DEFAULT_USER].flatMap(name => users.get(name)?.hashes() ?? [])
  return [...own.map(password => hashOf(latin1Bytes(password))), ...ofUsers]
}
