/** A deployment with sentinels. It has one shard, so each client is a session, and bytes pass undecoded. */
import type { ConfigStore } from '../../shared/config/store.ts'
import type { Incoming } from '../../shared/ports/network.ts'
import type { Backend, Host } from './backend.ts'
import type { Departed } from './departed.ts'
import { FirstLogin } from './first-login.ts'
import type { ClientOrigin } from './hub.ts'
import type { Sentinels } from './sentinels.ts'
import { Session } from './session.ts'
import { Shard } from './shard.ts'
import { DETACHED, Sites } from './sites.ts'

export class SingleShard implements Backend {
  readonly shard: Shard
  readonly sessions: ReadonlySet<Session>
  readonly waiting: ReadonlySet<Session>
  /** The primary has been out of reach for `hold-timeout`. */
  isCutOff = false
  private readonly sites: Sites
  private readonly firstLogin: FirstLogin
  /** Those of its own site. */
  private readonly sentinels: Sentinels

  constructor(store: ConfigStore, host: Host) {
    const shard = new Shard(host)
    this.shard = shard
    this.sessions = shard.sessions
    this.waiting = shard.waiting
    this.firstLogin = new FirstLogin(host.ports, () => this.reportChange())
    this.sites = new Sites(store, host.ports, {
      details: () => host.details(),
      report: () => host.report(this),
      moved: () => {
        shard.moveTo(this.sites.primary!)
        this.firstLogin.tick(shard.primary, host.now())
      },
      stuck: (tag, number) => {
        for (const { suspects } of shard.sessions) if (suspects.tag === tag) suspects.name(number)
      },
      restarted: () => shard.nudge(),
    })
    this.sentinels = this.sites.own
  }

  get unreadiness(): string | null {
    if (this.sentinels.membership.briefing?.drained) return 'drained'
    const { halt } = this.sites
    if (halt !== null) return halt
    if (this.sentinels.refuseLogin) return 'the sentinels refuse its login; restart it with their password'
    if (this.isCutOff) return 'the primary is out of reach'
    return this.isKnown ? this.firstLogin.obstacle : 'no sentinel has named a primary'
  }

  get deploymentId(): string {
    return this.sentinels.membership.id
  }

  get isKnown(): boolean {
    return this.shard.primary !== null
  }

  get connected(): number {
    return this.sentinels.connected
  }

  get departures(): Departed[] {
    return [this.shard.departed]
  }

  get lacksTrunks(): boolean {
    return this.shard.trunks.areUnknown
  }

  accept(client: Incoming, origin: ClientOrigin): Session {
    const session = new Session(this.shard, client, origin)
    this.shard.sessions.add(session)
    client.open(session)
    this.shard.begin(session)
    return session
  }

  /** Its last session has left for shards. */
  close(): void {
    this.sentinels.close()
    this.shard.trunks.close()
  }

  reportChange(): void {
    this.sentinels.reportChange()
  }

  tick(now: number, holdMs: number, isReview: boolean): void {
    const { shard } = this
    this.sites.tick(shard.parked.size > 0)
    this.firstLogin.tick(shard.primary, now)
    if (!this.sites.isDown) shard.upAt = now
    if (shard.waiting.size > 0 && this.sites.halt === DETACHED)
      for (const session of shard.waiting)
        session.close('hold-timeout', `MASTERDOWN The proxy has no primary (${DETACHED})`)
    if (!isReview) return shard.tick(now, holdMs)
    shard.review(now, holdMs, this.isCutOff || this.connected === 0)
    // Another deployment may answer where the active site was.
    this.isCutOff = shard.isLost || (this.sites.isPassive && now - shard.upAt >= holdMs)
  }
}
