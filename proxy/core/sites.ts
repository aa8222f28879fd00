/**
 * Which sentinels the proxy goes by: its own or, in a pair of sites, also those of the other. The later site
 * epoch counts while any sentinel may know it. Within one, the active site's sentinels know best; the
 * standby's repeat what its servers have heard, which serves a proxy that cannot reach the others.
 */
import type { ConfigStore } from '../../shared/config/store.ts'
import { compareSites, type Partner, type SiteBriefing } from '../../shared/replication/briefing.ts'
import { type Address, addressesOf, NO_CLUSTER } from '../config/directives.ts'
import { isSame, Membership } from './membership.ts'
import type { ProxyPorts } from './ports.ts'
import { Sentinels, type SentinelsListener } from './sentinels.ts'

type Listener = Pick<SentinelsListener, 'report' | 'details' | 'restarted' | 'stuck'> & { moved(): void }

export const DETACHED = 'its site was detached; see "holdfast site status"'
const WAITING = 'the active site waits for word from the other; see "holdfast site status"'

export class Sites {
  primary: Address | null = null
  readonly own: Sentinels
  private other: Sentinels | null = null
  /** That of `primary`. */
  private site: SiteBriefing | undefined
  /** Configured sentinels that have turned out to be of the other site, with its ID. */
  private readonly met = new Map<Address, string>()
  private readonly store: ConfigStore
  private readonly ports: ProxyPorts
  private readonly listener: Listener

  constructor(store: ConfigStore, ports: ProxyPorts, listener: Listener) {
    this.store = store
    this.ports = ports
    this.listener = listener
    this.own = new Sentinels(new Membership(store, store.text('deployment-id')), ports, {
      ...listener,
      heard: () => this.choose(),
      neighbours: () => ports.logins().sentinels ?? [],
      metPartner: (address, id) => this.met.set(address, id),
      metCluster: () => {
        if (this.primary !== null) return
        ports.log.warning(NO_CLUSTER)
        ports.exit(1)
      },
    })
    this.own.name = store.text('primary-name')
    this.own.configured = addressesOf(store, 'sentinels')
  }

  /** Whether all that answer, and know our site epoch, take the primary for down. */
  get isDown(): boolean {
    const answering = this.sources().filter(({ connected }) => connected > 0)
    return answering.length > 0 && answering.every(({ isDown }) => isDown)
  }

  get isPassive(): boolean {
    return this.own.membership.briefing?.site?.isActive === false
  }

  /** Why the primary takes none of our clients although it may be up, or null. */
  get halt(): string | null {
    if (this.own.membership.briefing?.site === undefined) return null
    if (this.own.tellOf('detached')) return DETACHED
    return this.sources().some(each => each.tellOf('waiting')) ? WAITING : null
  }

  /** @param isUrgent clients are waiting */
  tick(isUrgent: boolean): void {
    const isNeeded = isUrgent || this.primary === null
    const partner = this.partner()
    this.own.tick(isNeeded)
    if (partner?.id !== this.other?.membership.id) {
      this.other?.close()
      this.other = partner ? this.watch(partner.id) : null
    }
    if (this.other === null) return
    const met = [...this.met].flatMap(([address, id]) => (id === partner!.id ? [address] : []))
    this.other.configured = [...partner!.sentinels, ...met]
    this.other.tick(isNeeded)
  }

  /** A proxy that starts while its own site is dead has no briefing. */
  private partner(): Partner | undefined {
    const { briefing } = this.own.membership
    if (briefing !== null || this.own.choice !== null) return briefing?.site?.partner
    const [id] = this.met.values()
    return id === undefined ? this.ports.logins().partner : { id, sentinels: [] }
  }

  private watch(id: string): Sentinels {
    const sentinels = new Sentinels(new Membership(this.store, id), this.ports, {
      ...this.listener,
      // We are none of its proxies, and this report leaves no trace.
      report: () => 'gone',
      heard: () => this.choose(),
      neighbours: () => [],
      metPartner() {},
      metCluster() {},
    })
    sentinels.likelyName = this.own.name
    return sentinels
  }

  /** Those whose choice we may take. */
  private sources(): Sentinels[] {
    const { own, other, site } = this
    const { briefing, id } = own.membership
    const theirs = other?.choice?.briefing?.site
    // A site that was detached and promoted has a later epoch too, but other data.
    const isPaired = theirs?.partner !== undefined && theirs.partner.id === (id || theirs.partner.id)
    const both = isPaired && theirs.id === (briefing?.site ?? theirs).id ? [own, other!] : [own]
    return both.filter(each => siteOf(each)?.id !== site?.id || compareSites(siteOf(each), site) >= 0)
  }

  private choose(): void {
    const { other, own, site } = this
    // A promoted site has lost all its disks before the other heard of it.
    if (site && own.areAllBefore(site) && other?.areAllBefore(site) !== false) this.site = undefined
    const isCurrent = ({ choice }: Sentinels): boolean =>
      this.primary !== null && isSame(choice!, this.primary)
    const weight = (each: Sentinels): number =>
      each.isSure ? 2 + Number(siteOf(each)?.isActive === true) : Number(isCurrent(each))
    const [best] = this.sources()
      .filter(({ choice }) => choice !== null)
      .sort((a, b) => compareSites(siteOf(b), siteOf(a)) || weight(b) - weight(a))
    if (best === undefined) return
    this.site = siteOf(best)
    if (isCurrent(best)) return
    const { host, port } = best.choice!
    this.primary = { host, port }
    this.ports.log.notice(`The primary of ${best.name} is ${host}:${port}`)
    this.listener.moved()
  }
}

function siteOf({ choice }: Sentinels): SiteBriefing | undefined {
  return choice?.briefing?.site
}
