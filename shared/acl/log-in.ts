/** The user of a connection: changed by AUTH and HELLO AUTH, reset by RESET. */
import { type Client, clientState } from '../client/client.ts'
import { describeClient } from '../client/describe.ts'
import type { CommandContext, SharedUsers } from '../command/context.ts'
import type { Args } from '../resp/args.ts'
import { hashOf, type User } from './user.ts'
import type { Users } from './users.ts'

export const CERTIFICATE = 'certificate'
/** What each connection has logged in with: the hash of a password, or `CERTIFICATE`. */
const proofs = new WeakMap<Client, string>()

/** The users as whom a connection was subscribed before it logged in as another. */
const formerSubscribers = new WeakMap<Client, Set<string>>()

/**
 * The users on whose rights the connection rests: its own, and those that may have made its subscriptions.
 */
export function usersBehind(client: Client): string[] {
  if (!client.has(clientState.subscribed)) formerSubscribers.delete(client)
  return [client.user, ...(formerSubscribers.get(client) ?? [])]
}

/** See `proofs`; '' if it has not had to log in. */
export function proofOf(client: Client): string {
  return proofs.get(client) ?? ''
}

/** Whether what the connection has shown would let it in as that user. */
export function couldLogInAgain(client: Client, user: User, shared?: SharedUsers | null): boolean {
  return admitsProof(user, proofOf(client), shared)
}

export function admitsProof(user: User, proof: string, shared?: SharedUsers | null): boolean {
  if (proof === CERTIFICATE) return user.enabled
  return user.admitsHash(proof) || shared?.alsoAdmits(user, proof) === true
}

/** Logs in with the name and password of a request; false, with an entry in ACL LOG, when they are wrong. */
export function logInBy({ client, host, now }: CommandContext, args: Args, name: string, password: number) {
  const { users } = host
  const user = users.get(name)
  const hash = hashOf(args.view(password))
  const isValid = user !== undefined && (user.admitsHash(hash) || host.sharedUsers?.alsoAdmits(user, hash))
  if (user !== undefined && (isValid || client.link?.keepsLogin(name, hash))) {
    proofs.set(client, hash)
    logIn(client, user)
    return true
  }
  const context = client.has(clientState.multi) ? 'multi' : 'toplevel'
  const object = args.text(0)
  users.log.add({ reason: 'auth', context, object, user: name, client: describeClient(client, now, 0) }, now)
  return false
}

/**
 * Logs in as the first enabled user among the names in a client's certificate (`tls-auth-clients-user`). If
 * none is one, the connection stays as it is, and ACL LOG gets an entry.
 */
export function logInByCertificate(
  client: Client,
  users: Users,
  names: readonly string[],
  now: number,
): void {
  if (names.length === 0) return
  const user = certifiedUser(users, names)
  if (user !== undefined) {
    proofs.set(client, CERTIFICATE)
    logIn(client, user)
  } else {
    const refused = { reason: 'tls-cert', context: 'toplevel', object: '', user: names[0]! } as const
    users.log.add({ ...refused, client: describeClient(client, now, 0) }, now)
  }
}

/** The user whom the names in a certificate log in. */
export function certifiedUser(users: Users, names: readonly string[]): User | undefined {
  return names.map(name => users.get(name)).find(each => each?.enabled)
}

/** Sets the connection's user. */
export function logIn(client: Client, user: User): void {
  if (client.has(clientState.subscribed)) formerSubscribers.set(client, new Set(usersBehind(client)))
  else formerSubscribers.delete(client)
  client.user = user.name
  client.clear(clientState.unauthenticated)
  client.parser.authenticated = true
  client.everAuthenticated = true
  limit(client, user)
}

/** Marks the connection if its user is not allowed everything: only then are its requests checked. */
export function limit(client: Client, user: User): void {
  if (user.unlimited) client.clear(clientState.limited)
  else client.set(clientState.limited)
}

/** Resets the connection to its initial state: user `default`, who may need a password. */
export function logOut(client: Client, users: Users): void {
  const { everAuthenticated } = client
  proofs.delete(client)
  logIn(client, users.default)
  if (!users.passwordNeeded) return
  client.everAuthenticated = everAuthenticated
  client.set(clientState.unauthenticated)
  client.parser.authenticated = false
}
