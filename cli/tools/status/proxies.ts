/** The proxies in the status of a cluster. The nodes' pages do not show them. */
import { type Problem, problem } from '../../../shared/health/verdict.ts'
import type { Connections } from '../../deployment/connections.ts'
import type { Cluster } from '../../deployment/model.ts'
import { proxiesAt } from '../../deployment/shard-proxies.ts'
import { addressText } from '../connect/address.ts'
import { count, table } from '../output.ts'

export interface ProxyRow {
  readonly address: string
  readonly state: (typeof STATES)[keyof typeof STATES]
  readonly version: string | null
  readonly url: string | null
  readonly clients: number
  readonly capacity: number
}

const STATES = { ok: 'up', unready: 'unready', gone: 'draining' } as const

export async function proxyRows(connections: Connections, { nodes }: Cluster): Promise<ProxyRow[]> {
  const rows = (await proxiesAt(connections, nodes)).map((proxy): ProxyRow => {
    const { state, version = null, url = null, clients, capacity } = proxy
    return { address: addressText(proxy), state: STATES[state], version, url, clients, capacity }
  })
  return rows.sort((a, b) => (a.address < b.address ? -1 : 1))
}

export function problemsOfProxy({ address, state }: ProxyRow): Problem[] {
  return state === 'unready' ? [problem('proxy-unready', address, `The proxy ${address} is not ready.`)] : []
}

export function describeProxies(rows: readonly ProxyRow[]): string[] {
  return table(
    rows.map(row => [
      'proxy',
      row.address,
      row.state,
      row.version ?? '',
      count(row.clients, 'client'),
      row.url ?? '',
    ]),
  ).map(line => `  ${line}`)
}
