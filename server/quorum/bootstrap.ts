/**
 * Founds the first sync set of a deployment that has a record of its members. `holdfast members found` writes
 * that record, with the member ID of each voter.
 *
 * 1. The primary waits until the voters replicate from it (`Roster.obstacle`).
 * 2. It asks each voter, and goes on only if all answer that they are in no set.
 * 3. It creates a set of these voters with itself as the leader of epoch 1, saves it, and sends heartbeats.
 * 4. Each voter saves the set when it first hears of it (`Follower.bind`). The leader serves when a majority
 *    has granted it the lease.
 *
 * A cache needs only most of its voters (server/deployment/cache.ts).
 *
 * Two servers cannot both found a set that works. A member ID is bound to the first set that it hears of, and
 * a server that has lost its disk has a new ID, so a second set finds no majority among the recorded IDs.
 */

import type { Server } from '../engine/server.ts'
import type { Event } from './core/events.ts'
import type { MemberLinks } from './member-links.ts'
import type { Roster } from './roster.ts'
import type { Shard } from './shard.ts'
import { governs, type Member, type SyncSet } from './sync-set.ts'

interface Founder {
  readonly server: Pick<Server, 'random'>
  readonly links: MemberLinks
  readonly set: SyncSet | null
  readonly shard: Shard | null
  readonly isFoundingDue: boolean
  handle(event: Event): void
}

export class Bootstrap {
  private isAsking = false
  private readonly founder: Founder

  constructor(founder: Founder) {
    this.founder = founder
  }

  /**
   * Once a set exists, even dissolving it takes a majority. So none is founded before all voters have
   * answered.
   */
  attempt(from: Member, roster: Roster): void {
    if (this.isAsking) return
    const { founder } = this
    const voters = roster.locatedVoters
    const others = voters.filter(voter => voter.id !== from.id && !roster.isLeftOut(voter))
    // One that is left out may have old keys, so it must not become a founder. A made-up ID keeps its place.
    const members = voters.map(voter =>
      roster.isLeftOut(voter) ? { ...voter, id: founder.server.random.hex(40) } : voter,
    )
    // A member of a dissolved set may return and call. So the generation must be later than any voter has
    // had.
    let last = founder.set
    this.isAsking = true
    founder.links.survey(from, others, reports => {
      this.isAsking = false
      for (const report of reports)
        if (report?.set && report.set.generation > (last?.generation ?? 0)) last = report.set
      if (reports.every(report => report !== null && !governs(report.set)) && founder.isFoundingDue)
        founder.handle({ type: 'found', last, members, shard: founder.shard?.describe() })
    })
  }
}
