/**
 * Who may speak as another server (docs/security.md). ACL rules cannot tell the uses of REPLCONF apart, and a
 * backup needs that command too. So its other uses depend on what else the connection's user is.
 *
 * Departs from Redis, where every connection that reads the stream is a replica.
 */

import { EVERY_DATABASE } from '../../shared/acl/database-rules.ts'
import { hasSentinelRights } from '../../shared/acl/sentinel-rights.ts'
import type { User } from '../../shared/acl/user.ts'
import { DEFAULT_USER } from '../../shared/acl/users.ts'
import { type Client, clientState } from '../../shared/client/client.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { Server } from '../engine/server.ts'
import { shown } from './handshake.ts'

/** Connections that were found to have our own login, which a later `masteruser` does not take from them. */
const ownLogins = new WeakMap<Client, string>()
/** What has been logged about each user. A change of its rules makes another object. */
const logged = new WeakMap<User, Set<string>>()

function userIs({ host }: Server, client: Client, test: (user: User) => boolean): boolean {
  if (!client.has(clientState.limited)) return true
  const user = host.users.get(client.user)
  return user !== undefined && test(user)
}

/** Whether this server has that user when it connects to others. Without `masterauth` it sends no AUTH. */
function isOwnUser({ store }: Server, name: string): boolean {
  const own = store.text('masteruser') || DEFAULT_USER
  return name === own || (name === DEFAULT_USER && store.text('masterauth') === '')
}

function hasOwnLogin(server: Server, client: Client): boolean {
  if (ownLogins.get(client) === client.user) return true
  if (!isOwnUser(server, client.user)) return false
  ownLogins.set(client, client.user)
  return true
}

/** Whether it may change this server's role. */
export function mayChangeRole(server: Server, client: Client): boolean {
  return userIs(server, client, hasSentinelRights)
}

/** Whether it may learn anything about the bytes of the log. */
export function mayReadLog(server: Server, client: Client): boolean {
  return userIs(server, client, user => user.mayRun('psync'))
}

/** Whether the running request may read the backups, which have all keys, or say where they go. */
export function mayHandleBackups(server: Server, client: Client, args: Args): boolean {
  const readsAll = (user: User): boolean => user.readsAllKeys(client.lastCommand!, args, EVERY_DATABASE)
  return mayReadLog(server, client) && userIs(server, client, readsAll)
}

/** Whether it may announce an address, to which sentinels and FAILOVER then log in, and counts for WAIT. */
export function maySpeakAsReplica(server: Server, client: Client): boolean {
  return userIs(server, client, user => user.mayRun('psync') || hasSentinelRights(user))
}

/** Whether it may take part in a sync set, or hand over to us. Either is worth as much as REPLICAOF. */
export function maySpeakAsMember(server: Server, client: Client): boolean {
  return userIs(server, client, user => isMemberUser(server, user, hasOwnLogin(server, client)))
}

/** The same for a user. */
export function isMemberUser(server: Server, user: User, isOwn = isOwnUser(server, user.name)): boolean {
  return (isOwn && user.mayRun('psync')) || hasSentinelRights(user)
}

/** The text of an error, without its code, for a request that only members may send. It is logged too. */
export function notMember(server: Server, client: Client, request: string): string {
  const why = `${request} is only for this server's masteruser and for users who may run REPLICAOF`
  warnOnce(server, client, why)
  return why
}

/** A refused server asks again several times a second, so each text is logged once for each user. */
export function warnOnce({ host, logger }: Server, client: Client, text: string): void {
  const user = host.users.get(client.user)
  if (user === undefined) return
  const texts = logged.getOrInsertComputed(user, () => new Set())
  if (texts.has(text)) return
  texts.add(text)
  logger.warning(`The user '${shown(user.name)}' at ${client.addr} lacks a right: ${text}.`)
}
