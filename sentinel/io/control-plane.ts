/** The HTTP control plane of a sentinel, on each address of control-bind. */
import { accessBy } from '../../shared/control/access.ts'
import type { Control } from '../../shared/control/control.ts'
import { EventLog } from '../../shared/control/event-log.ts'
import { internalClientOf } from '../../shared/control/internal-client.ts'
import { roomBy } from '../../shared/control/room.ts'
import { systemReason } from '../../shared/io/disk/config-files.ts'
import type { ProcessLog } from '../../shared/io/log/log.ts'
import { readBindAddress } from '../../shared/io/net/bind-address.ts'
import type { Descriptors } from '../../shared/io/net/descriptors.ts'
import type { Tls } from '../../shared/io/tls/tls.ts'
import { createSentinelControl } from '../control/control.ts'
import { createSentinelMetrics } from '../control/metrics.ts'
import { SentinelSampler } from '../control/sampler.ts'
import type { SentinelEngine } from '../engine/engine.ts'
import type { FailoverObserver } from '../engine/failover-watch.ts'
import { Subject } from '../info/subject.ts'

interface OpenControl {
  readonly observe: FailoverObserver
  close(): Promise<void>
}

/** Opens it; returns an error text if that is impossible. */
export async function openControl(
  engine: SentinelEngine,
  log: ProcessLog,
  descriptors: Descriptors,
  tls: Tls,
): Promise<OpenControl | string> {
  const { sentinel } = engine
  const { store } = sentinel
  const metrics = createSentinelMetrics(() => sentinel.state.masters.keys())
  const port = store.number('control-port')
  const options = {
    log,
    metrics,
    look: () => new Subject(sentinel),
    internalClient: internalClientOf(
      sentinel.clients,
      (client, bytes) => engine.receive(client, bytes, bytes.length),
      client => engine.disconnected(client),
    ),
    events: new EventLog(log),
    sampler: new SentinelSampler(sentinel, () => tls.peers()),
    access: accessBy(store, engine.ctx, () => sentinel.state.announceIp),
    room: roomBy(store, descriptors),
    secure: tls.control,
  }
  const controls: Control[] = []
  for (const { host, optional } of store.list('control-bind').map(readBindAddress)) {
    const control = createSentinelControl(options)
    try {
      await control.listen({ host, port })
      tls.renews(control.server)
      controls.push(control)
    } catch (error) {
      if (!optional) return `Failed listening on control port ${host}:${port}: ${systemReason(error)}`
    }
  }
  return {
    observe: metrics.observe,
    close: async () => {
      for (const control of controls) await control.close()
    },
  }
}
