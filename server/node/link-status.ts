/**
 * Reports a replica's link to its primary to `systemctl status`, each time it comes up. Departs from Redis,
 * which uses other words for a partial resynchronisation.
 */
import type { Process } from '../../shared/ports/process.ts'
import type { Replication } from '../replication/replication.ts'

const UP = 'MASTER <-> REPLICA sync: Finished with success. Ready to accept connections in read-write mode.'

/** Returns a function that checks the link; to be called at each tick. */
export function reportLink(process: Process, replication: Replication): () => void {
  let up = false
  return () => {
    const was = up
    up = replication.isReplica() && replication.linkUp()
    if (up && !was) process.reportStatus(UP)
  }
}
