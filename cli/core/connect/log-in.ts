/**
 * Authenticates a new connection. Servers and sentinels have passwords of their own, but often the same: a
 * process that demands one, and for which none was given, is offered the other kind's.
 */
import { knock } from '../../../shared/resp/knock.ts'
import { Refused, sentence } from '../errors/failure.ts'
import type { Address, Login } from '../io/address.ts'
import type { Questioner } from './questioner.ts'
import type { Target } from './target.ts'

/** What the process at an address is expected to be. */
export type Kind = 'server' | 'sentinel' | 'either'

/** Thrown when the process needs a password and none was given. */
export class NoPassword extends Refused {}

/** The login that the process has taken; undefined if it needs none. */
type Taken = Promise<Login | undefined>

/** Also makes sure that a node of the target's appliance is that node. */
export async function logIn(peer: Questioner, address: Address, kind: Kind, target: Target): Taken {
  peer.proofs = loginsFor(address, target).map(({ password }) => password)
  const taken = await offerLogins(peer, address, kind, target)
  if (target.appliance?.nodeAt(address) !== undefined)
    target.appliance.expectNode(address, (await peer.infoIfAllowed('server')).pid)
  return taken
}

/** All that have a password, and may be sent there. */
export function loginsFor(address: Address, { logins, spareLogins = [] }: Target): Login[] {
  const all = [logins.url, logins.server, logins.sentinel, ...spareLogins]
  return all.flatMap(login => (login?.password && (login.isFor?.(address) ?? true) ? [login] : []))
}

async function offerLogins(peer: Questioner, address: Address, kind: Kind, target: Target): Taken {
  const { url, server, sentinel } = target.logins
  const given = (...logins: (Login | undefined)[]) =>
    logins.filter(login => login !== undefined).filter(({ isFor }) => isFor?.(address) ?? true)
  const byKind = given(kind === 'sentinel' ? sentinel : server)
  const isNamed = url !== undefined && target.addresses.includes(address)
  const own = isNamed && !(kind === 'sentinel' && sentinel !== undefined) ? [url] : byKind
  const kept = own.length === 0 ? target.loginAt?.(address) : undefined
  if (kept !== undefined && (await authenticate(peer, kept)) === null) return kept
  let denied: string | null = null
  for (const login of own) denied = await authenticate(peer, login)
  if (own.length > 0 && denied === null) return own[0]
  const greeting = await greet(peer, 'PING')
  if (greeting === null || !greeting.startsWith('NOAUTH')) {
    if (denied === null) return
    // The user of one kind need not exist on a process of the other kind that is open to all.
    const error = kind === 'server' ? '' : await peer.errorOf('SENTINEL', 'MYID')
    if (kind === 'either' ? error === null : error?.startsWith('ERR unknown command')) return
  } else {
    for (const login of kind === 'server' ? given(url) : given(sentinel, url, server)) {
      if (own.includes(login)) continue
      denied = await authenticate(peer, login)
      if (denied === null) return login
    }
    for (const login of target.spareLogins ?? []) if ((await authenticate(peer, login)) === null) return login
  }
  // What was expected to be a sentinel may be a server, and does not say so before the login.
  const how = `-a or HOLDFAST_PASSWORD${kind === 'sentinel' ? ', or for sentinels --sentinel-password' : ''}`
  if (denied === null) throw new NoPassword(`${peer.where} needs a password; give it with ${how}.`)
  throw new Refused(`${peer.where} ${denied}; check ${how}.`)
}

/** Null, or what went wrong. Only the start of an error is looked at: its rest may repeat the password. */
async function authenticate(peer: Questioner, { user, password }: Login): Promise<string | null> {
  const error = await greet(peer, 'AUTH', ...(user === '' ? [] : [user]), password)
  if (error === null || /without any password configured|no password is set/.test(error)) return null
  return user === '' ? 'refused the password' : `refused the user ${user} or its password`
}

/** Like `errorOf`, for a request that may be the first: a server that turns us away says so at once. */
async function greet(peer: Questioner, name: string, ...args: string[]): Promise<string | null> {
  const error = await peer.errorOf(knock(name), ...args)
  if (error === null || !/^(DENIED|ERR max number of clients)/.test(error)) return error
  throw new Refused(sentence(`${peer.where} refuses the connection: ${error.split('. ')[0]}`))
}
