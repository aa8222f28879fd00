/** The proxies in the status of a cluster. The nodes' pages do not know them, so they are judged only here. */
import { type Problem, problem } from '../../../shared/health/verdict.ts'
import type { Connections } from '../../deployment/connections.ts'
import type { Cluster } from '../../deployment/model.ts'
import { hangs } from '../../deployment/proxies.ts'
import { proxiesAt } from '../../deployment/shard-proxies.ts'
import { addressText } from '../connect/address.ts'
import { count, table } from '../output.ts'

export interface ProxyRow {
  readonly address: string
  readonly state: (typeof STATES)[keyof typeof STATES] | 'down'
  readonly version: string | null
  readonly url: string | null
  readonly clients: number
  readonly capacity: number
}

const STATES = { ok: 'up', unready: 'unready', gone: 'draining' } as const

/** @param isServing otherwise a sound proxy may be silent too */
export async function proxyRows(
  connections: Connections,
  { nodes }: Cluster,
  isServing: boolean,
): Promise<ProxyRow[]> {
  const rows = (await proxiesAt(connections, nodes)).map(async (proxy): Promise<ProxyRow> => {
    const { host, port, version = null, url = null, clients, capacity } = proxy
    const isHung = isServing && proxy.state === 'ok' && (await hangs({ host, port }, connections.target))
    const state = isHung ? 'down' : STATES[proxy.state]
    return { address: addressText({ host, port }), state, version, url, clients, capacity }
  })
  return (await Promise.all(rows)).sort((a, b) => (a.address < b.address ? -1 : 1))
}

export function problemsOfProxy({ address, state }: ProxyRow): Problem[] {
  if (state === 'down')
    return [problem('proxy-down', address, `The proxy ${address} hangs.`, { remedy: 'Restart it.' })]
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
