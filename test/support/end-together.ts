/* The end of several processes, as of one machine. */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'

/** Before SIGKILL all are stopped, so that none sees another die and begins a failover. */
export async function endTogether(children: readonly ChildProcess[], signal: NodeJS.Signals): Promise<void> {
  if (signal === 'SIGKILL') for (const child of children) child.kill('SIGSTOP')
  await Promise.all(children.map(child => child.kill(signal) && once(child, 'close')))
}
