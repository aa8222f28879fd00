/** How a catalog adds to its server's log. */
import type { Local } from '../peers/local.ts'

/** What `work` logs is one transaction, and the running command's reply waits for its confirmation. */
export function logTogether<Result>({ replication }: Pick<Local, 'replication'>, work: () => Result): Result {
  const { propagation, server } = replication.wiring.engine
  const { clients, replicationLog } = server
  const wraps = !propagation.inTransaction
  if (wraps) propagation.begin()
  try {
    return work()
  } finally {
    if (wraps) propagation.commit()
    if (clients.current !== null && replicationLog.active) clients.current.logged = replicationLog.end
  }
}
