/** Opens the control plane on control-port, with one listener per address of control-bind. */
import { accessBy } from '../../../shared/control/access.ts'
import { EventLog } from '../../../shared/control/event-log.ts'
import { internalClientOf } from '../../../shared/control/internal-client.ts'
import { roomBy } from '../../../shared/control/room.ts'
import { beat } from '../../../shared/io/beat.ts'
import { systemReason } from '../../../shared/io/disk/config-files.ts'
import type { ProcessLog } from '../../../shared/io/log/log.ts'
import { readBindAddress } from '../../../shared/io/net/bind-address.ts'
import type { Descriptors } from '../../../shared/io/net/descriptors.ts'
import type { Tls } from '../../../shared/io/tls/tls.ts'
import { CLUSTER_LOOK_MS, ClusterEvents } from '../../control/cluster-events.ts'
import { createServerControl } from '../../control/control.ts'
import { LAG_SAMPLE_MS } from '../../control/lag-metrics.ts'
import { createServerMetrics, type ServerMetrics } from '../../control/metrics.ts'
import type { Engine } from '../../engine/engine.ts'
import { Subject } from '../../info/subject.ts'
import { watchSentinels } from '../../replication/known-sentinels.ts'
import type { Turns } from '../../scheduler/turns.ts'
import type { Subsystems } from '../../subsystems.ts'

interface Parts {
  readonly log: ProcessLog
  readonly engine: Engine<Subsystems>
  readonly turns: Turns
  readonly events: EventLog
  readonly metrics: ServerMetrics
  readonly descriptors: Descriptors
  readonly tls: Tls
}

/** Returns null, or the reason to exit. */
export async function openControlPlane(parts: Parts): Promise<string | null> {
  const { log, engine, turns, events, metrics, descriptors, tls } = parts
  const { store, clients, pubsub } = engine.ctx.server
  const port = store.number('control-port')
  const { cluster } = engine.ctx.node
  const clusterEvents = cluster && new ClusterEvents(cluster)
  if (clusterEvents !== null) beat.every(CLUSTER_LOOK_MS, () => clusterEvents.look())
  const options = {
    log,
    metrics,
    events,
    clusterEvents,
    peerTls: () => tls.peers(),
    look: () => new Subject(engine.ctx),
    sentinels: watchSentinels(pubsub, Date.now),
    internalClient: internalClientOf(
      clients,
      (client, bytes) => {
        turns.begin()
        engine.receive(client, bytes, bytes.length)
      },
      client => engine.disconnected(client),
    ),
    access: accessBy(store, engine.ctx, () => store.text('replica-announce-ip')),
    room: roomBy(store, descriptors),
    secure: tls.control,
  }
  beat.every(LAG_SAMPLE_MS, () => metrics.sampleLag(options.look()))
  for (const { text, host, optional } of store.list('control-bind').map(readBindAddress)) {
    try {
      const control = createServerControl(options)
      await control.listen({ host, port })
      tls.renews(control.server)
    } catch (error) {
      const why = `Could not open the control plane on ${text}:${port}: ${systemReason(error)}`
      if (!optional) return `${why}, aborting.`
      log.warning(`Warning: ${why}`)
    }
  }
  return null
}

export { createServerMetrics, EventLog }
