/**
 * What the other members have lately said of their data. When writes have stopped, this tells which server an
 * operator should go on with: the one that gives the hint may be the one that has lost everything.
 */

import type { Address } from '../peers/address.ts'
import { CALLER_MS } from './core/context.ts'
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
    if (governs(report.set)) this.byId.set(report.id, { address, report, at: this.now() })
  }

  /** The member with the latest data, if that is later than ours; for a server without a set, any is. */
  ahead(set: SyncSet | null, own: Position): Address | null {
    this.forgetOld()
    let best: Heard | null = null
    for (const heard of this.byId.values()) {
      const { report } = heard
      if (report.dataEpoch === 0 || (governs(set) && report.setId !== set.id)) continue
      if (compareData(report, best?.report ?? own) > 0) best = heard
    }
    return best?.address ?? null
  }

  /** Whether a majority is known to count in an election; `own` is this server's ID if it does. */
  canElect(set: SyncSet, own: string | null): boolean {
    this.forgetOld()
    return mostMembers(set, id => id === own || this.byId.get(id)?.report.intact === true)
  }

  private forgetOld(): void {
    const now = this.now()
    for (const [id, { at }] of this.byId) if (now - at >= CALLER_MS) this.byId.delete(id)
  }
}
