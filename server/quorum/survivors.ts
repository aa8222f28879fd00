/**
 * What the other members have lately said of their data. When writes have stopped, this tells whether any are
 * lost, and which server an operator should go on with: the one that gives the hint may be the one that has
 * lost everything.
 */

import { type Address, nameOf } from '../peers/address.ts'
import { CALLER_MS, type Caller } from './core/context.ts'
import { compareData, type Position, type Report } from './messages.ts'
import { governs, isMember, type Member, mostMembers, type SyncSet } from './sync-set.ts'

interface Heard {
  readonly address: Address
  readonly report: Report
  readonly at: number
}

export class Survivors {
  private readonly byId = new Map<string, Heard>()
  private readonly now: () => number

  constructor(now: () => number) {
    this.now = now
  }

  note(address: Address, report: Report): void {
    this.forgetOld()
    this.byId.set(report.id, { address, report, at: this.now() })
  }

  /** The member with the latest data, if that is later than ours; for a server without a set, any is. */
  ahead(set: SyncSet | null, own: Position): Address | null {
    this.forgetOld()
    let best: Heard | null = null
    for (const heard of this.byId.values()) {
      const { report } = heard
      if (!governs(report.set) || report.dataEpoch === 0 || (governs(set) && report.setId !== set.id))
        continue
      if (compareData(report, best?.report ?? own) > 0) best = heard
    }
    return best?.address ?? null
  }

  /** Whether a majority is known to count in an election; `own` is this server's ID if it does. */
  canElect(set: SyncSet, own: string | null): boolean {
    this.forgetOld()
    return mostMembers(set, id => id === own || this.byId.get(id)?.report.intact === true)
  }

  /**
   * Whether so many members are known to have lost their data that no majority is left, whoever returns.
   * Known means that they say so, or that a new server answers at their address. Silence proves nothing.
   */
  isHalted(own: SyncSet | null, self: Member, hasLost: boolean, callers: readonly Caller[]): boolean {
    this.forgetOld()
    const heard = [...this.byId.values()]
    const set = [own, ...heard.map(({ report }) => report.set)].find(governs)
    if (!set) return false
    const isNew = (id: string, known: SyncSet | null): boolean =>
      !isMember(set, id) && (!governs(known) || known.id === set.id)
    const blanks = heard
      .filter(({ report }) => isNew(report.id, report.set))
      .map(each => nameOf(each.address))
    for (const { isIntroduced, member, set } of callers)
      if (!isIntroduced && isNew(member.id, set)) blanks.push(nameOf(member))
    if (isNew(self.id, own))
      for (const { report } of heard) blanks.push(nameOf({ host: self.host || report.seen, port: self.port }))
    return !mostMembers(set, id => {
      if (id === self.id) return !hasLost
      const report = this.byId.get(id)?.report
      return report
        ? report.lost !== true
        : !blanks.includes(nameOf(set.members.find(each => each.id === id)!))
    })
  }

  private forgetOld(): void {
    const now = this.now()
    for (const [id, { at }] of this.byId) if (now - at >= CALLER_MS) this.byId.delete(id)
  }
}
