/** The start of a node without a sound nodes.conf, before its data is loaded; see `core/reminders.ts`. */
import type { Cluster } from '../../cluster/cluster.ts'
import { fileFrom, isOurs } from '../../cluster/core/reminders.ts'
import { CorruptNodesFile, type NodesFile, parseNodesFile } from '../../cluster/nodes-file.ts'
import type { Task } from '../../scheduler/task.ts'
import type { Turns } from '../../scheduler/turns.ts'

/** Enough for a connection that the restart of a machine has left hanging. */
export const CALLED_MS = 10_000
/** A cache also asks at its very first start, so it waits less. */
export const CACHE_CALLED_MS = 3000
/** Each node that knows our address dials it several times within this. */
const ROUND_MS = 300

/** Returns null if nobody has told us who we are. */
export function* askCallers(
  cluster: Cluster,
  turns: Turns,
  remains: string,
  withinMs: number,
): Task<NodesFile | null> {
  const { announced, tls } = cluster.state.options
  const read = (text: string): NodesFile[] => {
    try {
      const file = parseNodesFile(text, tls)
      return file !== null && isOurs(file, announced.hostname, remains) ? [file] : []
    } catch (error) {
      if (error instanceof CorruptNodesFile) return []
      throw error
    }
  }
  const ours = (): NodesFile[] => [...cluster.reminders.values()].flatMap(read)
  for (let ms = 0; ms < withinMs && ours().length === 0; ms += ROUND_MS) yield* turns.sleep(ROUND_MS)
  yield* turns.sleep(ROUND_MS)
  return fileFrom(ours())
}
