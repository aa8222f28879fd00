/**
 * Before a primary ends, its replicas receive everything it wrote: it pauses writes and waits until all
 * replicas are up to date, for at most shutdown-timeout seconds.
 */
import type { ReplicaPeer } from '../../replication/replica-peer.ts'
import type { Replication } from '../../replication/replication.ts'
import type { ShutdownStep } from '../../scheduler/shutdown-step.ts'
import type { Turns } from '../../scheduler/turns.ts'

/**
 * The pause is longer than the wait, so that nothing is written between its end and the end of the process.
 */
export const PAUSE_MARGIN_MS = 60_000

export function waitForReplicas(replication: Replication, turns: Turns): ShutdownStep {
  const { server, primary } = replication
  return function* ({ now }, abandoned) {
    const online = (): ReplicaPeer[] =>
      [...primary.peers].filter(peer => peer.state === 'online' && !peer.isStandby)
    const total = online().length
    if (replication.isReplica() || total === 0) return true
    const timeoutMs = now ? 0 : server.store.number('shutdown-timeout') * 1000
    const target = server.replicationLog.committed
    const behind = (): ReplicaPeer[] => online().filter(peer => peer.ackOffset < target)
    if (timeoutMs > 0 && behind().length > 0) {
      server.logger.notice('Waiting for replicas before shutting down.')
      turns.begin()
      server.waitsUntil = turns.clock.wallMs() + timeoutMs
      server.pauses.begin('shutdown', timeoutMs + PAUSE_MARGIN_MS, false)
      primary.requestAcks()
      yield* turns.until(() => abandoned() || behind().length === 0, turns.nowMs() + timeoutMs)
      server.waitsUntil = 0
      turns.begin()
      if (abandoned()) server.pauses.end('shutdown')
    }
    const late = behind()
    for (const peer of late) {
      server.logger.notice(
        `Lagging replica ${peer.name} reported offset ${target - peer.ackOffset} behind master, ` +
          `lag=${peer.lagSeconds(replication.wiring.now())}, state=${peer.state}.`,
      )
    }
    server.logger.notice(`${total - late.length} of ${total} replicas are in sync when shutting down.`)
    return true
  }
}
