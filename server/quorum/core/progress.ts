/** What the leader knows of the other servers, and what follows from that for timeouts. */
import { mostMembers, type SyncSet } from '../sync-set.ts'
import type { Link } from './events.ts'
import { Level } from './member-state.ts'

/** What the leader knows of one other server, by its member ID. Raft's implementations call this Progress. */
export class Contact {
  /** The link on which it last accepted a heartbeat, and when. */
  link: Link | null = null
  heardAt: number
  /** Until when we have the lease from it. */
  grantedUntil = 0
  /** The version of the set that it has saved; 0 for none of this epoch. */
  version = 0
  /** What its receipt for that version said; see `Durability.lacksSync`. */
  lacksSync = false
  /** What its last receipt said. */
  lacksFile = false
  zone: string | undefined
  /** The offset that it has confirmed, at which level, and on which connection. */
  feed = -1
  confirmed = -1
  level: Level = Level.memory
  /** It has replies that wait for the commit offset; and the offset that it was last told. */
  waiting = false
  told = -1
  /** A server with another ID accepts our heartbeats at its address, so it no longer counts as caught up. */
  displaced = false
  /** Another ID answers at its address, even if only to refuse: it has left the set, or lost its state. */
  hasLeft = false

  constructor(since: number) {
    this.heardAt = since
  }
}

/** The offsets up to which a member has got the stream, and has confirmed it. */
interface Position {
  readonly received: number
  readonly confirmed: number
}

/**
 * Whether a majority is getting closer to the next commit. A large value or a slow link keeps the commit
 * offset still for long, and only a real standstill may use up `quorum-timeout`.
 *
 * Progress is measured towards one offset until that is committed. Otherwise a member that receives every new
 * write and can confirm none would look busy for ever.
 */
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
