/**
 * The proxies of a cluster. No record lists them: they are known while they watch its nodes. And a target may
 * be one of them, whose INFO passes for that of a single server, so that clients do not route by themselves.
 */
import { type Fields, linesOf } from '../../shared/health/fields.ts'
import {
  PROXY_REPORTS,
  type ProxyDetails,
  type ProxyReport,
  readProxyDetails,
} from '../../shared/replication/briefing.ts'
import { oneOf, parsed, port, record, word } from '../../shared/replication/schema.ts'
import { Mistake } from '../mistake.ts'
import { addressText } from '../tools/connect/address.ts'
import { attempt } from '../tools/failure.ts'
import type { Connections } from './connections.ts'
import type { Place, Server } from './model.ts'

interface ShardProxy extends ProxyDetails, Place {
  readonly state: ProxyReport
}

const placed = record({ host: word, port, state: oneOf(PROXY_REPORTS) })

export function isWatched({ fields }: Server): boolean {
  return Number(fields?.cluster_proxy_connections) > 0
}

/** Each once. A user who may not run PROXY hears of none. */
export async function proxiesAt(connections: Connections, nodes: readonly Server[]): Promise<ShardProxy[]> {
  const watched = nodes.filter(isWatched)
  const lists = await Promise.all(
    watched.map(node => attempt(connections.ask<string[]>(node, 'PROXY', 'LIST'))),
  )
  const proxies = lists
    .flatMap(list => (list instanceof Mistake ? [] : list))
    .flatMap(json => (readProxyDetails(json) && parsed<ShardProxy>(json, placed)) ?? [])
  return [...new Map(proxies.map(proxy => [proxy.runId, proxy])).values()]
}

/** What was taken for a server is the proxy of a cluster. */
export class BeforeShards extends Mistake {
  readonly primaries: readonly Place[]

  constructor(where: string, primaries: readonly Place[]) {
    super(`${where} is the proxy of a cluster; name a node, such as ${addressText(primaries[0]!)}.`)
    this.primaries = primaries
  }
}

/** Undefined unless that is the INFO of such a proxy. */
export function beforeShards(where: string, info: Fields | null): BeforeShards | undefined {
  const primaries = linesOf(info ?? {}, /^holdfast_shard(\d+)$/).map(([, { ip = '', port }]) => ({
    host: ip,
    port: Number(port) & 0xffff,
  }))
  return primaries.length === 0 ? undefined : new BeforeShards(where, primaries)
}
