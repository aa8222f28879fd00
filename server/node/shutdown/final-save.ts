/** Saves the data set before the process ends, if SHUTDOWN SAVE asks for it or there are save points. */
import type { Process } from '../../../shared/ports/process.ts'
import type { FileDisk } from '../../persistence/files/file-disk.ts'
import type { Persistence } from '../../persistence/persistence.ts'
import type { Replication } from '../../replication/replication.ts'
import type { ShutdownStep } from '../../scheduler/shutdown-step.ts'
import { waitFor } from '../../scheduler/task.ts'
import type { Turns } from '../../scheduler/turns.ts'

export function finalSave(
  persistence: Persistence,
  replication: Replication,
  disk: FileDisk,
  turns: Turns,
  process: Process,
): ShutdownStep {
  const { saver, server, aof } = persistence
  return function* ({ save }, abandoned) {
    turns.begin()
    saver.cancel('the server is shutting down')
    // Its temporary file must be gone, and must not replace the last saved file.
    yield* waitFor(resume => disk.whenIdle(resume))
    // Half-loaded data must not replace the complete file.
    if (server.loading || server.damage.withholdsData) return true
    const wanted = save ?? persistence.savesByItself()
    if (!wanted && (!persistence.owesSave || server.busy !== null)) return true
    yield* turns.scriptEnded()
    if (abandoned()) return true
    process.reportStatus('Saving the final RDB snapshot')
    if (server.keyspace.snapshotRunning) {
      aof.rewriter.abort()
      replication.primary.dropAll()
    }
    return persistence.saveFinally() || !wanted
  }
}
