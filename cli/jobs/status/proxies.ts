/** The proxies in the status of a cluster. */
import { addressOfProxy } from '../../../shared/health/shard-proxies.ts'
import type { HeardProxy } from '../../../shared/replication/briefing.ts'
import { count, table } from '../../core/output/output.ts'

export interface ProxyRow {
  readonly address: string
  readonly state: (typeof STATES)[keyof typeof STATES] | 'drained' | 'down'
  readonly version: string | null
  readonly url: string | null
  readonly clients: number
  readonly capacity: number
}

const STATES = { ok: 'up', unready: 'unready', gone: 'draining' } as const

export function proxyRow(proxy: HeardProxy): ProxyRow {
  const { isDrained, isWatching, version = null, url = null, capacity } = proxy
  const state = !isWatching ? 'down' : isDrained ? 'drained' : STATES[proxy.state]
  const clients = isWatching ? proxy.clients : 0
  return { address: addressOfProxy(proxy), state, version, url, clients, capacity }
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
