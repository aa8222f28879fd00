/**
 * The sessions whose proxies may be about to say that a request was abandoned. A resend can come through
 * another proxy, which has found the primary sooner, so it waits for them.
 */
import type { Server } from '../../server.ts'

/** A proxy that has not spoken for its session by then is taken for dead. */
const AWAITED_MS = 1000

export class AwaitedSessions {
  private readonly server: Server
  /** By their IDs: until when, the earliest first. */
  private readonly deadlines = new Map<string, number>()
  private historyId = ''

  constructor(server: Server) {
    this.server = server
  }

  get exist(): boolean {
    const { deadlines, server } = this
    if (deadlines.size === 0) return false
    for (const [id, deadline] of deadlines) {
      if (deadline > server.keyspace.state.steadyNow) return true
      deadlines.delete(id)
    }
    return false
  }

  /** A proxy has come to this primary. If it is the first in this epoch, the others are awaited. */
  begin(historyId: string): void {
    if (historyId === this.historyId) return
    this.historyId = historyId
    for (const [id, { first, last }] of this.server.sessionTable.entries) if (first <= last) this.add(id)
  }

  add(id: string): void {
    this.deadlines.delete(id)
    this.deadlines.set(id, this.server.keyspace.state.steadyNow + AWAITED_MS)
  }

  delete(id: string): void {
    this.deadlines.delete(id)
  }
}
