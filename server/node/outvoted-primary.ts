/**
 * A primary whose data is known to differ from the majority's hands over, by a planned failover. As a replica
 * it then answers no reads until it is repaired.
 */
import type { Replication } from '../replication/replication.ts'
import { runTask, type Task } from '../scheduler/task.ts'
import type { Turns } from '../scheduler/turns.ts'
import type { Verifier } from '../verify/verifier.ts'
import type { HandOver } from './disk-relief.ts'

/** The limit of an attempt, and the pause after it. */
const ATTEMPT_MS = 10_000

/** Returns a listener for the cron. */
export function relieveOutvoted(
  replication: Replication,
  verifier: Verifier,
  turns: Turns,
  handOver: HandOver,
): () => void {
  const { server } = replication
  let notBefore = 0
  function* attempt(task: Task): Task {
    notBefore = Number.POSITIVE_INFINITY
    yield* task
    notBefore = turns.nowMs() + ATTEMPT_MS
  }
  return () => {
    if (!server.divergence.isOutvoted || replication.isReplica() || server.shuttingDown) return
    const heirs = [...replication.primary.peers].filter(
      peer =>
        peer.isCurrent && !verifier.checks.isOutvoted(peer) && replication.wiring.consensus.maySucceed(peer),
    )
    const task = heirs.length > 0 && turns.nowMs() >= notBefore ? handOver(heirs, ATTEMPT_MS) : null
    if (task === null) return
    server.logger.warning('Handing over, because the data of this server differs from that of the majority.')
    runTask(attempt(task))
  }
}
