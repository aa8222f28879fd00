/** Gives the main thread our event loop, or logs why Node's has to do all the work. */
import { createRequire } from 'node:module'
import type { Log } from '../../ports/log.ts'
import type * as Loop from './event-loop.ts'
import { own } from './own-loop.ts'

const SLOWER = 'requests take more CPU time'

/** Must be called before the first connection. */
export function startLoop(log: Log): void {
  try {
    if (process.env.HOLDFAST_EVENT_LOOP === '0') throw new Error('HOLDFAST_EVENT_LOOP is 0')
    if (process.platform !== 'linux' || !['x64', 'arm64'].includes(process.arch))
      throw new Error('ours needs Linux on x86-64 or ARM64')
    const { EventLoop }: typeof Loop = createRequire(import.meta.url)('./event-loop.ts')
    own.loop = new EventLoop()
    if (!own.loop.hasBareCalls) log.notice(`This Node checks each system call of the event loop: ${SLOWER}`)
  } catch (error) {
    log.notice(`Node's event loop serves the connections (${(error as Error).message}): ${SLOWER}`)
  }
}
