/**
 * What a shutdown does in cluster mode. With `failover`, a primary has a replica take over first, by a manual
 * failover; with `safe`, one that still has slots does not shut down.
 */

import type { Cluster } from '../../cluster/cluster.ts'
import { NodeFlag } from '../../cluster/cluster-node.ts'
import { successors } from '../../cluster/core/manual-failover.ts'
import type { GossipNode } from '../../cluster/core/state.ts'
import type { ReplicaPeer } from '../../replication/replica-peer.ts'
import type { Replication } from '../../replication/replication.ts'
import type { ShutdownStep } from '../../scheduler/shutdown-step.ts'
import { type Task, waitFor } from '../../scheduler/task.ts'
import type { Turns } from '../../scheduler/turns.ts'
import type { HandOver } from '../disk-relief.ts'

/** How long a replica has to begin, before the next one is asked. */
const ASK_NEXT_MS = 500
/** After the handover, clients are redirected for this long; otherwise they would only see a closed port. */
const REDIRECT_MS = 200

function* askInTurn(
  cluster: Cluster,
  turns: Turns,
  fit: () => GossipNode[],
  isOver: () => boolean,
  timeoutMs: number,
): Task {
  const deadline = turns.nowMs() + timeoutMs
  for (let asked = 0; !isOver() && turns.nowMs() < deadline;) {
    const replicas = fit()
    if (replicas.length === 0) break
    if (cluster.state.manual === null) cluster.request('handOver', replicas[asked++ % replicas.length]!)
    yield* turns.until(isOver, Math.min(deadline, turns.nowMs() + ASK_NEXT_MS))
  }
}

function isSame(node: GossipNode, { ip, port }: ReplicaPeer): boolean {
  return ip === node.ip && (port === node.tcpPort || port === node.tlsPort)
}

/** The same without a shutdown. If the bus knows the replicas by other addresses, any may take over. */
export function handOverInCluster(cluster: Cluster, replication: Replication, turns: Turns): HandOver {
  const isOver = (): boolean => replication.isReplica()

  function* resignFor({ ip, port }: ReplicaPeer, timeoutMs: number): Task {
    replication.wiring.consensus.transferLeadership({ host: ip, port })
    yield* turns.until(isOver, turns.nowMs() + timeoutMs)
  }

  return (replicas, timeoutMs) => {
    const { state } = cluster
    // Until that disk has saved our claim, no packet leaves on the bus. The sync set has its own links.
    if (state.facts.syncSet.governs && state.saving.claimed > state.saving.settled) {
      const barred = state.peers().filter(node => node.has(NodeFlag.noFailover))
      const successor = replicas.find(peer => !barred.some(node => isSame(node, peer)))
      return successor === undefined ? null : resignFor(successor, timeoutMs)
    }
    const isMeant = (node: GossipNode): boolean => replicas.some(peer => isSame(node, peer))
    const fit = (): GossipNode[] => {
      const all = successors(state)
      return state.myself.replicas.some(isMeant) ? all.filter(isMeant) : all
    }
    return fit().length === 0 ? null : askInTurn(cluster, turns, fit, isOver, timeoutMs)
  }
}

export function leaveCluster(cluster: Cluster, replication: Replication, turns: Turns): ShutdownStep {
  const { state } = cluster
  const { logger, store } = replication.server

  function* handOverSlots(abandoned: () => boolean): Task {
    const startedAt = turns.nowMs()
    logger.notice('Handing over to a replica before shutting down.')
    const isOver = (): boolean => abandoned() || replication.isReplica()
    yield* askInTurn(cluster, turns, () => successors(state), isOver, store.number('shutdown-timeout') * 1000)
    if (!replication.isReplica()) return logger.warning('Nobody took over before the timeout.')
    const { host, port } = replication.link
    logger.notice(`Handed over to ${host}:${port} in ${Math.round(turns.nowMs() - startedAt)} ms.`)
    yield* turns.sleep(REDIRECT_MS)
  }

  return function* ({ failover, safe, now }, abandoned) {
    if (failover && state.myself.isVoter && successors(state).length > 0) yield* handOverSlots(abandoned)
    if (cluster.isUnsaved && !now) yield* waitFor(resume => cluster.whenSaved(() => resume()))
    if (!safe || !state.myself.isVoter) return true
    logger.warning('This node is a primary with slots, so it is not safe to shut it down.')
    return false
  }
}
