/**
 * A sentinel without a password lets everybody in, but it may hold the passwords of servers and peers. Then a
 * client on another machine may not decide where those are sent, unless it shows that it knows them.
 *
 * Departs from Redis, where such a client is an administrator.
 */
import { CERTIFICATE, proofOf } from '../../shared/acl/log-in.ts'
import { hashOf, sameHash } from '../../shared/acl/user.ts'
import { latin1Bytes } from '../../shared/bytes/text.ts'
import type { Client } from '../../shared/client/client.ts'
import { isLocal } from '../../shared/client/local.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { SentinelContext } from './context.ts'

/** These name addresses, change logins, or would let the client make itself a user with a password. */
const GUARDED = /^(sentinel\|(relocate|monitor|remove|set|config)|acl\|(setuser|deluser|load))$/

const DENIED =
  'DENIED This sentinel holds passwords and has none of its own, so it takes this command only from its ' +
  "own machine, or after AUTH default <its auth-pass>. Set requirepass in the sentinel's file to manage it " +
  'from elsewhere.'

/** Whether the client is on another machine, and has shown no password that counts. */
export function isStranger({ host, sentinel: { state } }: SentinelContext, client: Client): boolean {
  if (isLocal(client) || host.users.get(client.user)?.noPassword === false) return false
  const secrets = [state.sentinelPass, ...state.masters.values().map(({ authPass }) => authPass ?? '')]
  const held = secrets.filter(secret => secret !== '')
  const proof = proofOf(client)
  if (held.length === 0 || proof === CERTIFICATE) return false
  return !held.some(secret => sameHash(hashOf(latin1Bytes(secret)), proof))
}

/** The error for a request that a stranger may not make, or null. */
export function refuseStranger(
  ctx: SentinelContext,
  client: Client,
  { name }: CommandEntry,
  args: Args,
): string | null {
  if (!GUARDED.test(name) || !isStranger(ctx, client)) return null
  const showsNoSecret =
    name === 'sentinel|config' && args.argc > 2 && args.is(2, 'GET') && !ctx.sentinel.state.sentinelPass
  return showsNoSecret ? null : DENIED
}
