/**
 * Access to the routes that show data: keys, arguments, clients, the configuration, the log. Each names the
 * commands that show the same to a client. It answers the token, and a Redis user (HTTP Basic) who may run
 * those commands. It answers requests without credentials if the process has no password at all, or with
 * `control-anonymous-reads yes`, and then only under a known host name.
 */

import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import type { Refused } from '../acl/acl-log.ts'
import { EVERY_DATABASE } from '../acl/database-rules.ts'
import type { User } from '../acl/user.ts'
import { Client } from '../client/client.ts'
import { describeClient } from '../client/describe.ts'
import { NullTransport } from '../client/null-transport.ts'
import { formatAddress } from '../io/net/bind-address.ts'
import { Args } from '../resp/args.ts'
import { type Access, type Refusal, refusal } from './access.ts'
import { isKnownHost } from './known-host.ts'

/** What a user must be allowed for a route. */
export interface Permissions {
  /** As in ACL rules: `slowlog|get`. */
  readonly commands: readonly string[]
  /** Whether the route also reads every key. */
  readonly allKeys?: boolean
}

const CHALLENGE = 'Bearer, Basic realm="Holdfast", charset="UTF-8"'

const unauthorized = (detail: string): Refusal => ({ status: 401, detail, challenge: CHALLENGE })

/** Null: the request is allowed. Wrong passwords and missing permissions are added to ACL LOG. */
export function dataRefusal(access: Access, request: IncomingMessage, needed: Permissions): Refusal | null {
  const { authorization, host } = request.headers
  const login = loginOf(authorization)
  const hasToken = access.token() !== ''
  if (hasToken && authorization !== undefined && login === null)
    return refusal(access, 'GET', '', authorization)
  const open = access.anonymousReads() || (!hasToken && isPublic(access, needed))
  if (open && isKnownHost(host, access.hosts())) return null
  // Anybody can log in as a user without a password, a web page too.
  const user = login && access.users.get(login.name)
  if (login !== null && !(user?.enabled && user.noPassword))
    return userRefusal(access, request, login, needed)
  if (open) {
    const detail = `'${host}' is not a known host name: add it to control-hosts, or send credentials`
    return { status: 403, detail }
  }
  return unauthorized(
    'this shows data: send control-token as a bearer token, or the name and password of a user (HTTP Basic)',
  )
}

/** Whether no user has a password, and a client that has not logged in may see the same. */
function isPublic(access: Access, needed: Permissions): boolean {
  const { users } = access
  if (users.passwordNeeded || users.all().some(user => user.hashes().length > 0)) return false
  return forbidden(access, users.default, needed) === null
}

interface Login {
  /** Latin-1, like all names of users. */
  readonly name: string
  readonly password: Uint8Array
}

/** Null unless the scheme is Basic. An empty name stands for `default`, as in a redis:// URL. */
function loginOf(authorization: string | undefined): Login | null {
  const encoded = /^basic +(.*)$/i.exec(authorization ?? '')?.[1]
  if (encoded === undefined) return null
  const bytes = Buffer.from(encoded, 'base64')
  const colon = bytes.includes(':') ? bytes.indexOf(':') : bytes.length
  return { name: bytes.toString('latin1', 0, colon) || 'default', password: bytes.subarray(colon + 1) }
}

function userRefusal(
  access: Access,
  { socket }: IncomingMessage,
  { name, password }: Login,
  needed: Permissions,
): Refusal | null {
  const user = access.users.get(name)
  const record = (reason: Refused['reason'], object: string): void => {
    const now = Date.now()
    const client = describeClient(clientOf(socket, now), now, 0)
    access.users.log.add({ reason, context: 'toplevel', object, user: name, client }, now)
  }
  if (!user?.admits(password)) {
    record('auth', 'AUTH')
    return unauthorized('the name or the password is wrong, or the user is disabled')
  }
  const missing = forbidden(access, user, needed)
  if (missing === null) return null
  record(missing.reason, missing.object)
  const what = missing.reason === 'key' ? 'read all keys' : `run the '${missing.object}' command`
  return { status: 403, detail: `this user has no permissions to ${what}` }
}

/** The first thing that a user may not do. A command that rename-command removed needs all permissions. */
function forbidden(
  { commands }: Access,
  user: User,
  needed: Permissions,
): Pick<Refused, 'reason' | 'object'> | null {
  if (user.unlimited) return null
  const entries = [...commands.entries()]
  for (const name of needed.commands) {
    const entry = entries.find(each => each.name === name)
    const args = Args.ofList(name.split('|'))
    if (entry === undefined || user.check(entry, args, EVERY_DATABASE) !== null)
      return { reason: 'command', object: name }
    if (needed.allKeys && !user.readsAllKeys(entry, args, EVERY_DATABASE))
      return { reason: 'key', object: '*' }
  }
  return null
}

/** The connection as ACL LOG describes it; it is not one of CLIENT LIST. */
function clientOf({ remoteAddress, remotePort, localAddress, localPort }: Socket, now: number): Client {
  const from = formatAddress(remoteAddress, remotePort)
  const client = new Client(0, new NullTransport(), from, formatAddress(localAddress, localPort), false, now)
  client.name = 'control-plane'
  return client
}
