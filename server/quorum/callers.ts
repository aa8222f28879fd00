/**
 * Servers that have asked to join, and members of an earlier generation. Their addresses are not in the sync
 * set, or not any more.
 */
import type { Member, SyncSet } from './sync-set.ts'

interface Caller {
  readonly member: Member
  /** The set that it belongs to. */
  readonly set: SyncSet | null
  readonly until: number
}

/** For how long a server that has asked us is contacted, ms. */
export const CALLER_MS = 3000
const CALLERS_MAX = 32

export class Callers {
  private readonly byId = new Map<string, Caller>()
  private readonly now: () => number

  constructor(now: () => number) {
    this.now = now
  }

  add(member: Member, set: SyncSet | null, forMs: number): void {
    this.byId.delete(member.id)
    this.byId.set(member.id, { member, set, until: this.now() + forMs })
    if (this.byId.size > CALLERS_MAX) this.byId.delete(this.byId.keys().next().value!)
  }

  list(): Caller[] {
    const now = this.now()
    for (const [id, { until }] of this.byId) if (now >= until) this.byId.delete(id)
    return [...this.byId.values()]
  }

  members(): Member[] {
    return this.list().map(({ member }) => member)
  }
}
