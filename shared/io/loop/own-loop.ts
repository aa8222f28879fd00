/** The event loop of this thread, if it has one of ours (`event-loop.ts`). Servers and proxies start one. */
import type { EventLoop } from './event-loop.ts'

export const own: { loop: EventLoop | null } = { loop: null }

/** Runs `work` at the end of this round, of whichever loop. */
export function soon(work: () => void): void {
  if (own.loop === null) setImmediate(work)
  else own.loop.soon(work)
}
