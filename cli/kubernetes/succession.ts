/**
 * When the primary's Service can do without a pod that has stepped down.
 *
 * The successor labels itself, and a controller then adds it to the Service. With a slow API server that
 * takes many seconds. If the former primary gave up its label or ended meanwhile, the Service would refuse
 * all connections. So it stays, and relays (server/io/net/primary-port.ts), until it sees its successor
 * there.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Peer } from '../../shared/io/net/conversation.ts'
import { type Endpoints, endpointsOfPod } from './endpoints.ts'
import { serviceOf } from './pod-names.ts'

/** The chart adds this to the grace period of a pod. */
const SUCCESSION_MAX_MS = 30_000
const LOOK_EVERY_MS = 100

/**
 * Resolves when there is no reason to wait for the successor any more.
 * @param successor the server that this one follows at present; null if it is the primary again
 */
export async function awaitSuccessor(
  endpoints: Pick<Endpoints, 'of'>,
  primaryService: string,
  successor: () => Peer | null,
): Promise<void> {
  const isComing = (peer: Peer | null): boolean => {
    if (peer === null) return false
    const find = (service: string) => endpointsOfPod(endpoints, service, peer.host)
    // One that is being deleted never gets there, and without the API nothing can be seen.
    const isStaying = find(serviceOf(peer.host))?.some(({ isTerminating }) => !isTerminating) ?? false
    return isStaying && !find(primaryService)?.some(({ isReady }) => isReady)
  }
  const deadline = performance.now() + SUCCESSION_MAX_MS
  while (isComing(successor()) && performance.now() < deadline) await sleep(LOOK_EVERY_MS)
}
