/**
 * A sentinel without a password lets everybody in, but it may hold the passwords of servers and peers. Then a
 * client on another machine may only find the servers and act as a peer, unless it shows that it knows them.
 *
 * Departs from Redis, where such a client is an administrator.
 */
import { CERTIFICATE, proofOf } from '../../shared/acl/log-in.ts'
import { hashOf, sameHash } from '../../shared/acl/user.ts'
import { latin1Bytes } from '../../shared/bytes/text.ts'
import type { Client } from '../../shared/client/client.ts'
import { CONTROL_PLANE, isLocal } from '../../shared/client/local.ts'
import { type CommandEntry, flagBit } from '../../shared/command/entry.ts'
import type { Args } from '../../shared/resp/args.ts'
import { samePlace } from '../core/deployment/standing.ts'
import { listed, sameAddress, serversOf } from '../core/state.ts'
import type { Instance, Master, SentinelState } from '../core/types.ts'
import type { SentinelContext } from './context.ts'

/** Of the commands with the flag `admin`, those that clients, peers and proxies send without a password. */
const OPEN = new Set(
  [
    ...['masters', 'primaries', 'master', 'primary', 'slaves', 'replicas', 'sentinels', 'myid', 'ckquorum'],
    ...['get-master-addr-by-name', 'get-primary-addr-by-name', 'deployment', 'proxies', 'proxy'],
    ...['is-master-down-by-addr', 'is-primary-down-by-addr'],
  ].map(name => `sentinel|${name}`),
)

const DENIED =
  'DENIED This sentinel holds passwords and has none of its own, so it takes this command only from its ' +
  "own machine, or after AUTH default <its auth-pass>. Set requirepass in the sentinel's file to manage it " +
  'from elsewhere.'

/** Whether the client is on another machine, and has shown no password that counts. */
export function isStranger({ host, sentinel: { state } }: SentinelContext, client: Client): boolean {
  // The control plane has demanded its token.
  if (isLocal(client) || client.laddr === CONTROL_PLANE) return false
  if (host.users.get(client.user)?.noPassword === false) return false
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
  { name, flags, run }: CommandEntry,
  args: Args,
): string | null {
  if ((flags & flagBit.admin) === 0 || run === null || OPEN.has(name) || !isStranger(ctx, client)) return null
  return args.argc > 2 && isExcepted(ctx, client, name, args) ? null : DENIED
}

/** A primary that stops asks for a failover, and peers exchange the journal. Neither need know auth-pass. */
function isExcepted(
  { sentinel: { state } }: SentinelContext,
  client: Client,
  name: string,
  args: Args,
): boolean {
  if (name === 'sentinel|config') return args.is(2, 'GET') && !state.sentinelPass
  const master = state.masters.get(args.text(2))
  if (master === undefined) return false
  const isThere = ({ host }: Instance): boolean => isOn(state, client, host)
  if (name === 'sentinel|failover') return serversOf(master).some(isThere)
  return name === 'sentinel|journal' && master.sentinels.values().some(isThere)
}

/** A stranger may speak only for a proxy that the record lists, from that proxy's machine. */
export function mayReport(
  ctx: SentinelContext,
  master: Master,
  proxy: { host: string; port: number },
): boolean {
  const { client, sentinel } = ctx
  if (!isStranger(ctx, client)) return true
  const isListed = listed(master, 'proxy').some(each => samePlace(sentinel.state, each, proxy))
  return isListed && isOn(sentinel.state, client, proxy.host)
}

function isOn(state: SentinelState, { addr }: Client, host: string): boolean {
  return sameAddress(state, host, 0, addr.replace(/^\[?(?:::ffff:)?(.*?)\]?:\d+$/, '$1'), 0)
}
