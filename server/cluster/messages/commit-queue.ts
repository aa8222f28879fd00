/**
 * What a primary sends on the bus only when its log is committed up to the place at which it was added. The
 * bus cannot take back what a failover undoes.
 */
import type { Engine } from '../../engine/engine.ts'

interface Waiting {
  readonly send: () => void
  readonly historyId: string
  /** Infinite until its transaction has ended. */
  offset: number
}

export class CommitQueue {
  private readonly waiting: Waiting[] = []
  private readonly engine: Engine

  constructor(engine: Engine) {
    this.engine = engine
    engine.propagation.onGrown.push(() => this.release())
  }

  get isEmpty(): boolean {
    return this.waiting.length === 0
  }

  /**
   * `send` is never called if the shard's primary changes first, because a repeated request calls it then.
   */
  add(send: () => void): void {
    const { propagation, proxyLinks } = this.engine
    this.waiting.push({ send, historyId: proxyLinks.reign.historyId(), offset: Number.POSITIVE_INFINITY })
    propagation.wake()
  }

  release(): void {
    const { waiting } = this
    if (waiting.length === 0) return
    const { proxyLinks, server } = this.engine
    const { commit } = server.confirmation
    const { end, openAt } = server.replicationLog
    if (server.busy === null && openAt < 0)
      for (let i = waiting.length - 1; i >= 0 && waiting[i]!.offset > end; i--) waiting[i]!.offset = end
    let count = 0
    for (const { historyId, offset, send } of waiting) {
      const isOurs = historyId === proxyLinks.reign.historyId() && !server.keyspace.state.isReplica
      if (isOurs && commit.isEnforced && offset > commit.offset) break
      if (isOurs) send()
      count++
    }
    waiting.splice(0, count)
    if (waiting.length > 0) commit.watch()
  }
}
