/**
 * Decides when the members compare their data (docs/internals/verify.md). Between checks there is no work,
 * and before the first, none of their code.
 */
import type { Finding } from '../../shared/health/checkup.ts'
import type { Checks } from './checks.ts'
import type { VerifyParts } from './parts.ts'

export type LoadChecks = () => { readonly Checks: typeof Checks }

/** The first check after a start, and one after a check that has left doubt, are due after this at most. */
const SOON_S = 3600

export class Verifier {
  loaded: Checks | null = null
  private readonly parts: VerifyParts
  private readonly load: LoadChecks
  /** When a check was last seen at work, by the steady clock. */
  private activeAt: number | null = null

  constructor(parts: VerifyParts, load: LoadChecks) {
    this.parts = parts
    this.load = load
    parts.replication.wiring.onCheck = order => {
      this.activeAt = null
      this.checks.takeOrder(order)
    }
  }

  get checks(): Checks {
    return (this.loaded ??= new (this.load().Checks)(this.parts))
  }

  cron(): void {
    const { loaded } = this
    const { replication, server } = this.parts
    const now = replication.wiring.now()
    loaded?.participant.tick()
    if (this.activeAt === null || loaded?.isRunning) this.activeAt = now
    const interval = server.store.number('verify-interval')
    const seconds = loaded?.isInDoubt === false ? interval : Math.min(interval, SOON_S)
    if (interval === 0 || now - this.activeAt < 1000 * seconds || replication.isReplica()) return
    if (!replication.primary.peers.values().some(peer => peer.isCurrent && peer.isHoldfast)) return
    this.activeAt = now
    this.checks.begin()
  }

  findings(): Finding[] {
    const difference = this.loaded?.participant.difference
    return difference ? [{ code: 'data-differs', detail: difference.detail }] : []
  }
}
