/** Before the process ends, everything that was logged is written durably to the append only file. */

import type { Log } from '../../../shared/ports/log.ts'
import type { Aof } from '../../persistence/aof/aof.ts'
import { SUPERSEDED } from '../../persistence/aof/append-disk.ts'
import { closeQuorum } from '../../quorum/lifecycle.ts'
import type { Quorum } from '../../quorum/quorum.ts'
import type { Replication } from '../../replication/replication.ts'
import type { ShutdownStep } from '../../scheduler/shutdown-step.ts'
import { waitFor } from '../../scheduler/task.ts'
import type { Turns } from '../../scheduler/turns.ts'

/**
 * While the first base is incomplete, no file contains the data yet, and as in Redis the process goes on.
 * With `failover` the shutdown waits for the base, for supervisors that send SIGTERM only once.
 */
export function awaitFirstBase(aof: Aof, turns: Turns, log: Log): ShutdownStep {
  const isOnDisk = (): boolean => aof.state !== 'starting' || aof.atStart || aof.awaitsData
  // Only the memory has what a damaged file lacks.
  const isRepairing = (): boolean =>
    aof.state === 'on' && aof.files.repair.isDue && aof.rewriter.history.lastOk && aof.writeError === null
  return function* ({ failover, force }, abandoned) {
    if (isRepairing() && !force) {
      log.notice('Waiting for the rewrite that repairs the append only file.')
      yield* turns.until(() => abandoned() || !(isRepairing() || aof.files.busy))
    }
    if (failover && !force) yield* turns.until(() => abandoned() || isOnDisk())
    if (isOnDisk()) return true
    log.warning(force ? 'Writing initial AOF. Exit anyway.' : "Writing initial AOF, can't exit.")
    return false
  }
}

/** The last step: between it and the exit no client is served. */
export function flushAof(
  aof: Aof,
  replication: Replication,
  quorum: Quorum,
  turns: Turns,
  log: Log,
): ShutdownStep {
  const hasBase = awaitFirstBase(aof, turns, log)
  return function* (options, abandoned) {
    let error: string | null = SUPERSEDED
    while (error === SUPERSEDED) {
      turns.begin()
      if (aof.state === 'on') log.notice('Calling fsync() on the AOF file.')
      error = yield* waitFor<string | null>(resume => aof.flush(resume))
      if (error !== SUPERSEDED) break
      // After a full sync, the data needs a new base first.
      yield* waitFor(resume => turns.soon(resume))
      if (!(yield* hasBase(options, abandoned))) return false
    }
    if (error === null) {
      aof.close(replication.place())
      closeQuorum(quorum)
      return true
    }
    log.warning(`Fail to fsync the AOF file: ${error}.`)
    return false
  }
}
