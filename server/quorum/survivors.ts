/**
 * What the other members have lately said of their data. When writes have stopped, this tells whether any are
 * lost, and which server an operator should go on with: the one that gives the hint may be the one that has
 * lost everything.
 */

import type { Address } from '../peers/address.ts'
import { CALLER_MS } from './core/context.ts'
import { isRecoverable } from './core/recovery.ts'
import { compareData, type Position, type Report } from './messages.ts'
import { governs, mostMembers, type SyncSet } from './sync-set.ts'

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
    this.byId.set(report.id, { address, report: { ...report, dataEpoch: report.heldEpoch }, at: this.now() })
  }

  reportOf(id: string): Report | undefined {
    return this.byId.get(id)?.report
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

  /** Whether other servers answer, and none of them knows the leader of a set that serves. */
  isLeaderless(): boolean {
    this.forgetOld()
    const isLed = ({ report: { leader, leading, set } }: Heard): boolean =>
      (leading || leader !== null) && governs(set)
    return this.byId.size > 0 && !this.byId.values().some(isLed)
  }

  /** Whether a majority is known to count in an election, or a recovery would succeed. */
  canElect(set: SyncSet, own: Report): boolean {
    this.forgetOld()
    const reportOf = (id: string): Report | undefined => (id === own.id ? own : this.reportOf(id))
    return mostMembers(set, id => reportOf(id)?.intact === true) || isRecoverable(set, reportOf)
  }

  /**
   * Whether so many members are known to have lost their data that no majority is left, whoever returns.
   * Known means that they say so. Silence proves nothing, nor does a new server at a member's address: the
   * member may be loading its data at another. `lost` is this server's ID if it has lost writes.
   */
  isHalted(own: SyncSet | null, lost: string | null): boolean {
    this.forgetOld()
    const set = [own, ...this.byId.values().map(({ report }) => report.set)].find(governs)
    return !!set && !mostMembers(set, id => id !== lost && this.byId.get(id)?.report.lost !== true)
  }

  private forgetOld(): void {
    const now = this.now()
    for (const [id, { at }] of this.byId) if (now - at >= CALLER_MS) this.byId.delete(id)
  }
}
