/** The users and shared directives that a server works with, read and written as the values of entries. */
import { couldLogInAgain } from '../../shared/acl/log-in.ts'
import { NODE_USER } from '../../shared/acl/node-user.ts'
import { settleUsers } from '../../shared/acl/settle.ts'
import { hashOf, type User } from '../../shared/acl/user.ts'
import { DEFAULT_USER, type Users } from '../../shared/acl/users.ts'
import { latin1Bytes } from '../../shared/bytes/text.ts'
import { clientState } from '../../shared/client/client.ts'
import { parsed, texts } from '../../shared/replication/schema.ts'
import { DIGITS } from '../catalog/stamp.ts'
import { SHARED_DIRECTIVES } from '../config/shared-directives.ts'
import type { Server } from '../engine/server.ts'
import { shown } from '../replication/handshake.ts'
import { type Fact, keyOf } from './entry.ts'

export function valueOfUser(user: User | undefined): string {
  return user === undefined ? '' : JSON.stringify(user.rules())
}

/** Undefined for a deleted user; a text says why the value is no user. */
export function userOf(users: Users, name: string, value: string): User | undefined | string {
  if (value === '') return name === DEFAULT_USER ? "The 'default' user cannot be removed" : undefined
  const rules = parsed(value, texts)
  return rules === null ? 'The rules are malformed' : users.fromRules(name, rules)
}

export function digestOf(value: string): string {
  return hashOf(latin1Bytes(value)).slice(0, DIGITS)
}

/** By the keys of their topics. */
export function valuesInForce({ host, store }: Server): Map<string, string> {
  const values = new Map<string, string>()
  for (const name of SHARED_DIRECTIVES) values.set(keyOf({ kind: 'setting', name }), store.text(name))
  for (const [name, user] of host.users.snapshot())
    if (name !== NODE_USER) values.set(keyOf({ kind: 'user', name }), valueOfUser(user))
  return values
}

export function enforceSetting(server: Server, fact: Fact): void {
  const { name, value } = fact
  const error = SHARED_DIRECTIVES.has(name) ? server.store.set([[name, value]]) : 'it is not shared here'
  if (error !== null) warnOf(server, fact, error)
}

/**
 * As in Redis, a connection outlasts the password that it has given. But one that was opened after the
 * change, at `sinceMs`, has got in only because this server had not heard of it, and is closed.
 */
export function enforceUsers(server: Server, facts: readonly (Fact & { sinceMs: number })[]): void {
  const { clients, host } = server
  const before = host.users.snapshot()
  const after = new Map(before)
  const since = new Map<string, number>()
  for (const fact of facts) {
    const { name, value } = fact
    if (name === NODE_USER || value === valueOfUser(before.get(name))) continue
    const user = userOrDisabled(server, fact)
    if (user === undefined) after.delete(name)
    else after.set(name, user)
    since.set(name, Math.min(fact.sinceMs, since.get(name) ?? Infinity))
  }
  if (since.size === 0) return
  host.users.restore(after)
  settleUsers({ client: clients.current, clients, host }, before)
  for (const client of [...clients.byId.values()]) {
    const user = after.get(client.user)
    if (user === undefined || client.has(clientState.master | clientState.unauthenticated)) continue
    // The nodes' user also takes the passwords of `default`.
    const borrows = user.name === NODE_USER && couldLogInAgain(client, before.get(DEFAULT_USER)!)
    const sinceMs = since.get(borrows ? DEFAULT_USER : user.name) ?? Infinity
    if (client.createdAt > sinceMs && !couldLogInAgain(client, user, host.sharedUsers))
      server.close(client, client !== clients.current)
  }
}

/** An entry that cannot be read may have revoked anything. */
function userOrDisabled({ host: { users }, logger }: Server, { name, value }: Fact): User | undefined {
  const user = userOf(users, name, value)
  if (typeof user !== 'string') return user
  logger.warning(
    `Shared config: the user '${shown(name)}' is off here, its rules are unreadable: ${shown(user)}`,
  )
  const disabled = users.fromRules(name, ['resetchannels'])
  return typeof disabled === 'string' ? undefined : disabled
}

export function warnOf({ logger }: Server, { kind, name }: Fact, why: string): void {
  logger.warning(`Shared config: a change of the ${kind} '${shown(name)}' has no effect here: ${shown(why)}`)
}
