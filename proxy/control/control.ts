/** The proxy's probes and metrics over HTTP. They show no data and change nothing, so they need no login. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { ConfigStore } from '../../shared/config/store.ts'
import { Connections } from '../../shared/control/connections.ts'
import { mayMiss, readBindAddress } from '../../shared/io/net/bind-address.ts'
import type { ProxyNode } from '../core/proxy.ts'

const CONNECTIONS_MAX = 64

/** Returns null, or the reason to exit. */
export async function openControl(proxy: ProxyNode, store: ConfigStore): Promise<string | null> {
  const port = store.number('control-port')
  const connections = new Connections(() => CONNECTIONS_MAX)
  for (const address of store.list('control-bind').map(readBindAddress)) {
    const server = createServer((request, response) =>
      connections.serve(request, response, () => {
        const [status, text] = answer(proxy, request.url!.split('?')[0]!)
        response.writeHead(status, { 'content-type': 'text/plain; version=0.0.4' }).end(`${text}\n`)
      }),
    )
    server.on('connection', socket => connections.admit(socket, false) || socket.destroy())
    try {
      await once(
        server.listen({ host: address.host, port, ipv6Only: address.host.includes(':') }),
        'listening',
      )
      server.on('error', error => proxy.warn(`The control port: ${error.message}`))
    } catch (error) {
      if (!mayMiss(address, port, error, proxy.ports.log))
        return `Failed listening on the control port ${port}`
    }
  }
  return null
}

function answer(proxy: ProxyNode, path: string): [number, string] {
  if (path === '/healthz') return [200, 'alive']
  if (path === '/metrics') return [200, metricsOf(proxy)]
  if (path !== '/readyz') return [404, 'A proxy has /healthz, /readyz and /metrics.']
  const { unreadiness } = proxy
  return unreadiness === null ? [200, 'ready'] : [503, unreadiness]
}

function metricsOf({ backend, stats }: ProxyNode): string {
  const { sessions, waiting } = backend
  const { user, system } = process.cpuUsage()
  const buffered = [...sessions].reduce((sum, each) => sum + each.bufferedBytes, 0)
  const own: [string, string, number | object][] = [
    ['clients', 'Connected clients.', sessions.size],
    ['waiting_clients', 'Clients that wait for a primary.', waiting.size],
    ['buffered_bytes', 'Bytes of requests and replies that the proxy holds.', buffered],
    ['primary_known', '1 once it knows the primary, or the shards of its cluster.', Number(backend.isKnown)],
    ['sentinels_connected', 'Sentinels, or nodes of its cluster, that answer.', backend.connected],
    ['connections_total', 'Accepted connections.', stats.connections],
    ['requests_total', 'Requests of clients.', stats.requests],
    ['primary_changes_total', 'Changes of the primary.', stats.primaryChanges],
    ['resumptions_total', 'Connections that were set up again.', stats.resumptions],
    ['recovered_replies_total', 'Replies that were taken from the log.', stats.recoveredReplies],
    ['resent_requests_total', 'Requests that were sent again.', stats.resentRequests],
    ['redirects_total', 'Times that a shard has sent requests back to be routed anew.', stats.redirects],
    ['order_waits_total', 'Requests that only pipeline-order connection has delayed.', stats.orderWaits],
    ['closed_total', 'Closed connections.', stats.closed],
  ]
  return [
    ...own.map(([name, help, value]) => family(`holdfast_proxy_${name}`, help, value)),
    family('process_cpu_seconds_total', 'Processor time.', (user + system) / 1e6),
    family('process_resident_memory_bytes', 'Resident memory.', process.memoryUsage.rss()),
  ].join('\n')
}

/** @param value one number, or one for each reason */
function family(name: string, help: string, value: number | object): string {
  const samples =
    typeof value === 'number'
      ? [`${name} ${value}`]
      : Object.entries(value).map(([reason, n]) => `${name}{reason="${reason}"} ${n}`)
  return [
    `# HELP ${name} ${help}`,
    `# TYPE ${name} ${name.endsWith('_total') ? 'counter' : 'gauge'}`,
    ...samples,
  ].join('\n')
}
