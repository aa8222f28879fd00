/**
 * Whether a majority is getting closer to the next commit. A large value or a slow link keeps the commit
 * offset still for long, and only a real standstill may use up `quorum-timeout`.
 *
 * Progress is measured towards one offset until that is committed. Otherwise a member that receives every new
 * write and can confirm none would look busy for ever.
 */
import { mostMembers, type SyncSet } from './sync-set.ts'

/** The offsets up to which a member has got the stream, and has confirmed it. */
export interface Position {
  readonly received: number
  readonly confirmed: number
}

export class Progress {
  /** The furthest that each member has come, as the sum of its two offsets. */
  private readonly furthest = new Map<string, number>()
  /** The members that have moved since `look` was last true. */
  private readonly moved = new Set<string>()

  /** Whether a majority has reached `target` or come closer to it, since the last time that it had. */
  look(set: SyncSet, target: number, positionOf: (id: string) => Position): boolean {
    const { furthest, moved } = this
    const arrived = new Set<string>()
    for (const { id } of set.members) {
      const { received, confirmed } = positionOf(id)
      const reached = Math.min(received, target) + Math.min(confirmed, target)
      if (confirmed >= target) arrived.add(id)
      if (reached <= (furthest.get(id) ?? -1)) continue
      furthest.set(id, reached)
      if (confirmed < target) moved.add(id)
    }
    const advances = moved.size > 0 && mostMembers(set, id => arrived.has(id) || moved.has(id))
    if (advances) moved.clear()
    return advances
  }
}
