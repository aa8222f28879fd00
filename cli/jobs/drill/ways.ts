/** The ways of applications into a deployment: its URLs, its sentinels, or the nodes of its cluster. */
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { addressOfProxy } from '../../../shared/health/shard-proxies.ts'
import { type Kind, logIn } from '../../core/connect/log-in.ts'
import { Session } from '../../core/connect/session.ts'
import type { Target } from '../../core/connect/target.ts'
import { answers, type Deployment } from '../../core/deployment/model.ts'
import { infoOfProxy, proxiesAt } from '../../core/deployment/shard-proxies.ts'
import { attempt } from '../../core/errors/failure.ts'
import { type Address, addressText, type Login, parseNamed, SERVER_PORT } from '../../core/io/address.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { hasSlots } from '../cluster/nodes.ts'
import { type Access, type Client, clientAt, clientThrough, clusterClient } from './clients.ts'

export interface Way {
  /** Such as "at redis://db:16379". */
  readonly name: string
  /** The slots of each shard; each gets a key. */
  readonly shards: readonly (readonly number[])[]
  open(): Client
}

const ALL_SLOTS = Array.from({ length: SLOT_COUNT }, (_, slot) => slot)
/** Where the shards are unknown, keys in so many even ranges reach each shard of a balanced cluster. */
const RANGES = 32

/** The login that the process takes, among those of the target. An application has not that of the nodes. */
async function loginAt(address: Address, kind: Kind, given: Target): Promise<Login | undefined> {
  const target: Target = { ...given, isEncrypted: false, loginAt: each => given.appliance?.loginAt(each) }
  const session = await Session.connect(address, target)
  return logIn(session, address, kind, target).finally(() => session.close())
}

function accessTo(deployment: Deployment, target: Target): Access {
  const { url, server } = target.logins
  const servers = deployment.isCluster ? deployment.nodes : deployment.servers
  const kept = servers.map(({ address }) => target.appliance?.loginAt(address)).find(Boolean)
  return { ...target, login: server ?? url ?? kept }
}

function wayAt(address: Address, access: Access, shards: Way['shards']): Way {
  const scheme = 'path' in address ? 'unix' : access.tls ? 'rediss' : 'redis'
  return { name: `at ${scheme}://${addressText(address)}`, shards, open: () => clientAt(address, access) }
}

function shardsIn(deployment: Deployment): Way['shards'] {
  return deployment.isCluster ? deployment.shards.filter(hasSlots).map(({ slots }) => slots) : [ALL_SLOTS]
}

/** @param url or host:port, which has the TLS of the target */
export function wayAtUrl(url: string, deployment: Deployment, target: Target): Way {
  const { addresses, tls: isSecure } = parseNamed(url, SERVER_PORT)
  const tls = isSecure === undefined ? target.tls : isSecure ? (target.tls ?? {}) : null
  return wayAt(addresses[0]!, { ...accessTo(deployment, target), tls }, shardsIn(deployment))
}

/** That of a client which finds the primaries by itself. Null for a site without sentinels. */
export async function directWay(deployment: Deployment, target: Target): Promise<Way | null> {
  const access = accessTo(deployment, target)
  const shards = shardsIn(deployment)
  if (deployment.isCluster) {
    const seeds = deployment.nodes.filter(answers)
    return { name: 'with a cluster client', shards, open: () => clusterClient(seeds, access) }
  }
  if (deployment.watch === null) return null
  const { name } = deployment.watch
  const sentinels = deployment.sentinels.filter(answers)
  const login = await loginAt(sentinels[0]!.address, 'sentinel', target)
  return { name: 'through the sentinels', shards, open: () => clientThrough(sentinels, name, login, access) }
}

/** For a user who may not survey the deployment: the one address that the target names. */
export function namedWay(target: Target): Way {
  const size = SLOT_COUNT / RANGES
  const ranges = Array.from({ length: RANGES }, (_, at) => ALL_SLOTS.slice(at * size, (at + 1) * size))
  return wayAt(target.addresses[0]!, { ...target, login: target.logins.url ?? target.logins.server }, ranges)
}

/** @param known the URL, if the place where the tool runs tells it */
export async function waysTo(op: Operation, deployment: Deployment, known?: string): Promise<Way[]> {
  const { target } = op
  const [named] = target.addresses
  const isUrl = named !== undefined && (await leadsToPrimary(op, deployment, named))
  const urls = isUrl ? [addressText(named)] : known ? [known] : await announcedUrls(op, deployment)
  const ways = [...new Set(urls)].map(url => wayAtUrl(url, deployment, target))
  return [...ways, await directWay(deployment, target)].filter(way => way !== null)
}

/** Whether the address is more than one member: a proxy, a load balancer, or all that there is. */
async function leadsToPrimary(op: Operation, deployment: Deployment, address: Address): Promise<boolean> {
  if (deployment.isCluster) {
    const info = await attempt(op.connections.session({ address }).then(infoOfProxy))
    return info !== null && !(info instanceof Error)
  }
  if (deployment.watch === null) return true
  const named = deployment.asked.find(each => each.kind === 'server' && each.where === addressText(address))
  if (named === undefined || 'path' in address) return false
  return !deployment.watch.servers.some(({ ip, port }) => ip === named.ip && port === named.port)
}

async function announcedUrls(op: Operation, deployment: Deployment): Promise<string[]> {
  if (!deployment.isCluster)
    return deployment.proxies.flatMap(({ row, where }) => (row?.state === 'ok' ? (row.url ?? where) : []))
  return (await proxiesAt(op.connections, deployment.nodes))
    .filter(({ state, isWatching, isDrained }) => state === 'ok' && isWatching && !isDrained)
    .map(proxy => proxy.url ?? addressOfProxy(proxy))
}
