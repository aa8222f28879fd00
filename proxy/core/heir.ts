/**
 * The cluster to which the proxy's deployment grows (docs/internals/growth.md). The proxy connects to it as
 * soon as a primary tells of the growth, so that the job can see whether it could follow. After the switch,
 * each session passes its client to a `Dispatcher`.
 */
import type { Incoming } from '../../shared/ports/network.ts'
import { type Growth, readGrowth } from '../../shared/resp/proxy-growth.ts'
import type { Guest, Host } from './backend.ts'
import type { Estate } from './estate.ts'
import type { ClientOrigin, Inheritor } from './hub.ts'
import type { Cluster } from './shards/cluster.ts'

export class Heir implements Inheritor {
  cluster: Cluster | null = null
  /** Only once it is final. */
  private moved: Growth | null = null
  /** What `cluster` was made for. */
  private terms = ''
  private readonly host: Host
  private readonly create: (growth: Growth) => Cluster
  private readonly replaced: (client: Incoming, guest: Guest) => void

  constructor(host: Host, create: Heir['create'], replaced: Heir['replaced']) {
    this.host = host
    this.create = create
    this.replaced = replaced
  }

  get isReady(): boolean {
    return this.moved !== null && this.cluster!.isKnown
  }

  hear(json: string, isFinal: boolean): void {
    if (this.moved !== null || (json === '' && this.cluster === null)) return
    const growth = json === '' ? null : readGrowth(json)
    const terms = growth === null ? '' : `${growth.deployment} ${growth.order} ${growth.spansShards}`
    if (terms !== this.terms) {
      this.cluster?.close()
      this.cluster = growth && this.create(growth)
      this.terms = terms
    }
    if (growth === null) return
    this.cluster!.seeds = growth.nodes
    if (!isFinal) return
    this.moved = growth
    this.host.ports.log.notice(`The deployment has moved to the shards of ${growth.deployment}`)
  }

  take(client: Incoming, origin: ClientOrigin, estate: Estate): Guest {
    const guest = this.cluster!.inherit(client, origin, estate, new Map(this.moved!.marks))
    this.replaced(client, guest)
    return guest
  }
}
