/**
 * The proxies of a cluster. No record lists them: the nodes tell of them. And a target may
 * be one of them, whose INFO passes for that of a single server, so that clients do not route by themselves.
 */
import { distinctProxies } from '../../../shared/health/shard-proxies.ts'
import { type HeardProxy, readHeardProxy } from '../../../shared/replication/briefing.ts'
import type { Info } from '../connect/info.ts'
import type { Questioner } from '../connect/questioner.ts'
import { Session } from '../connect/session.ts'
import type { Target } from '../connect/target.ts'
import { attempt } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'
import { addressText } from '../io/address.ts'
import type { Connections } from './connections.ts'
import { type Cluster, type Place, type ProxyMember, type Server, unheard } from './model.ts'

export function knowsProxies({ info }: Server): boolean {
  return Boolean(info?.knownProxies)
}

/** Each once. A user who may not run PROXY hears of none. */
export async function proxiesAt(connections: Connections, nodes: readonly Server[]): Promise<HeardProxy[]> {
  const lists = await Promise.all(
    nodes.filter(knowsProxies).map(node => attempt(connections.ask<string[]>(node, 'PROXY', 'LIST'))),
  )
  const rows = lists.flatMap(list => (list instanceof Mistake ? [] : list))
  return distinctProxies(rows.flatMap(json => readHeardProxy(json) ?? []))
}

/** With the field `login`, as sentinels tell of theirs, unless it is down. */
export async function proxyMembersOf(connections: Connections, { nodes }: Cluster): Promise<ProxyMember[]> {
  return (await proxiesAt(connections, nodes)).map(({ host, isWatching, login, port }) => {
    const member = unheard({ kind: 'proxy', host, port })
    return isWatching ? { ...member, answer: { login }, row: { login } } : member
  })
}

/** From here its address may lead to another server, as behind a tunnel to the proxy. */
interface ListedPrimary extends Place {
  readonly nodeId: string
}

export function notListed(where: string): Mistake {
  return new Mistake(`From here, ${where} is a node of another cluster than the proxy's.`)
}

/** Uses the first primary that answers, and is the node that the proxy has named. */
export async function reachPrimary<Result>(
  { message, primaries }: BeforeShards,
  target: Target,
  use: (session: Session) => Promise<Result>,
): Promise<Result> {
  let why = ''
  for (const { host, nodeId, port } of primaries) {
    const checked = async (session: Session): Promise<Result> => {
      if ((await session.ask('CLUSTER', 'MYID')) !== nodeId) throw notListed(session.where)
      return use(session)
    }
    const result = await attempt(Session.with({ host, port }, 'server', target, checked))
    if (!(result instanceof Mistake)) return result
    why = result.message
  }
  throw new Mistake(`${message} ${why}`)
}

/** What was taken for a server is the proxy of a cluster. */
export class BeforeShards extends Mistake {
  readonly primaries: readonly ListedPrimary[]

  constructor(where: string, primaries: readonly ListedPrimary[]) {
    super(`${where} is the proxy of a cluster; name a node, such as ${addressText(primaries[0]!)}.`)
    this.primaries = primaries
  }
}

/** Null unless it is such a proxy. Its whole INFO would wait for a shard that is down. */
export async function infoOfProxy(session: Questioner): Promise<Info | null> {
  const info = await session.infoIfAllowed('cluster')
  return info.shardPrimaries.length > 0 ? info : null
}

/** Undefined unless that is the INFO of such a proxy. */
export function beforeShards(where: string, info: Info | null): BeforeShards | undefined {
  return info?.shardPrimaries.length ? new BeforeShards(where, info.shardPrimaries) : undefined
}
