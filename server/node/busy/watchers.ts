/** The serving thread's part in the busy signal: it gives the watchdog its pulse, and says whom to tell. */
import { HELLO_CHANNEL, IS_BUSY } from '../../../shared/replication/hello.ts'
import { knock } from '../../../shared/resp/knock.ts'
import { authRequest, type Words } from '../../../shared/resp/request.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Server } from '../../engine/server.ts'
import { type Address, nameOf } from '../../peers/address.ts'
import type { Quorum } from '../../quorum/quorum.ts'
import { type KnownSentinel, sentinelLogins } from '../../replication/known-sentinels.ts'
import type { Replication } from '../../replication/replication.ts'
import type { NodePorts } from '../ports.ts'
import { LATE_MS, PULSE_MS, type Watchers } from './watchdog.ts'

const REVIEW_MS = 250
/** The timeouts of replication are whole seconds. */
const LINKED_AFTER_MS = 1000

interface Parts {
  readonly server: Server
  readonly quorum: Quorum
  readonly cluster: Cluster | null
  sentinels(): KnownSentinel[]
}

/** Returns a listener for the cron. Without a watcher or `timeout` there is neither thread nor timer. */
export function keepWatchdog(parts: Parts, { watchdog, timers }: NodePorts): () => void {
  const { server } = parts
  const { store } = server
  const { proxyLinks } = parts.quorum.replication.wiring.engine
  if (watchdog !== undefined) proxyLinks.running = watchdog.running
  let isStarted = false
  let reviewAt = 0
  return () => {
    const now = server.keyspace.state.steadyNow
    if (watchdog === undefined || now < reviewAt) return
    reviewAt = now + REVIEW_MS
    const watchers = [sentinelsOf(parts), ...serversOf(parts)].filter(({ addresses }) => addresses.length > 0)
    const limitMs = store.number('busy-limit')
    if (!isStarted) {
      if (watchers.length === 0 && server.settings.timeoutSeconds === 0) return
      if (limitMs === 0 && proxyLinks.open.size === 0) return
      isStarted = true
      watchdog.pulse()
      // A script that is suspended lets timers run, and is a long command all the same.
      const pulse = (): void => void (server.busy === null && watchdog.pulse())
      // A pulse says that the requests which had arrived are served.
      timers.every(PULSE_MS, () => timers.soon(pulse))
    }
    watchdog.instruct({ watchers, limitMs, source: store.path('bind-source-addr') })
  }
}

function authRequests(logins: readonly [user: string, password: string][]): Words[] {
  const requests = logins.filter(([, password]) => password !== '').map(login => authRequest(...login))
  return requests.map(([name, ...args]) => [knock(name), ...args])
}

function sentinelsOf({ server, sentinels }: Parts): Watchers {
  return {
    addresses: sentinels()
      .map(({ host, port }) => ({ host, port }))
      .sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1)),
    logins: authRequests(sentinelLogins(server.store)),
    signal: [knock('PUBLISH'), HELLO_CHANNEL, IS_BUSY],
    names: server.runId,
    afterMs: LATE_MS,
  }
}

/** Our replicas pass the signal on to their sentinels, for those that do not let us in. */
function shardOf({ quorum, sentinels }: Parts): Address[] {
  if (quorum.governs) return quorum.set!.members.filter(({ id }) => id !== quorum.memberId)
  return sentinels().length === 0 ? [] : replicasOf(quorum.replication)
}

function replicasOf({ primary }: Replication): Address[] {
  return [...primary.peers]
    .filter(({ isHoldfast, port }) => isHoldfast && port !== 0)
    .map(({ ip, port }) => ({ host: ip, port }))
}

/** The rest of a cluster may be large, and is told only when that begins to matter. */
function serversOf(parts: Parts): Watchers[] {
  const { cluster, quorum, server } = parts
  const { store } = server
  const { replication } = quorum
  const linked = [...replicasOf(replication), ...(replication.linkUp() ? [replication.link] : [])]
  const names = [
    server.runId,
    quorum.memberId,
    cluster?.state.myself.id ?? '',
    replication.isReplica() ? '' : replication.history.id,
    replication.wiring.ownPort(),
    store.text('replica-announce-ip'),
  ]
  const hasTls = store.bool('tls-replication')
  const nodes = (cluster?.state.peers() ?? [])
    .filter(({ claim }) => claim?.holdfastFlags != null)
    .map(({ ip, tcpPort, tlsPort }) => ({ host: ip, port: hasTls ? tlsPort : tcpPort }))
  const group = (addresses: readonly Address[], afterMs: number): Watchers => ({
    addresses: addresses.filter(({ host }) => host !== '').map(({ host, port }) => ({ host, port })),
    logins: authRequests([[store.text('masteruser'), store.text('masterauth')]]),
    signal: ['REPLCONF', 'BUSY', ''],
    names: names.join(' '),
    afterMs,
  })
  return [
    group(shardOf(parts), LATE_MS),
    group(linked, LINKED_AFTER_MS),
    group(nodes, store.number('cluster-node-timeout') / 4),
  ]
}
