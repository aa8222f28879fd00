/**
 * The first sync set of a deployment is the voters of its record, under the member IDs that the record has
 * for them. Each ID is bound to one set, and a wiped disk has a new ID, so no second set finds a majority.
 */

import type { Event } from './core/events.ts'
import type { MemberLinks } from './member-links.ts'
import { readReport } from './messages.ts'
import type { Shard } from './shard.ts'
import { governs, type Member, type SyncSet } from './sync-set.ts'

interface Founder {
  readonly links: MemberLinks
  readonly set: SyncSet | null
  readonly shard: Shard | null
  readonly isFoundingDue: boolean
  handle(event: Event): void
}

export class Bootstrap {
  private unanswered = 0
  private readonly founder: Founder

  constructor(founder: Founder) {
    this.founder = founder
  }

  /** Only a majority can end a set, so it is not founded before all voters have answered as members. */
  attempt(from: Member, members: readonly Member[]): void {
    if (this.unanswered > 0) return
    const { founder } = this
    const others = members.filter(({ id }) => id !== from.id)
    let areFree = true
    // A member of a dissolved set may return, so the new one must come after all that any voter has had.
    let last = founder.set
    const answered = (): void => {
      if (--this.unanswered === 0 && areFree && founder.isFoundingDue)
        founder.handle({ type: 'found', last, members, shard: founder.shard?.describe() })
    }
    this.unanswered = others.length + 1
    for (const member of others) {
      founder.links.to(member).ask({ kind: 'probe', from, set: null }, text => {
        const report = readReport(text ?? '')
        if (report?.set && report.set.generation > (last?.generation ?? 0)) last = report.set
        areFree &&= report !== null && !governs(report.set)
        answered()
      })
    }
    answered()
  }
}
