/**
 * The small part of sites that every server has. It loads `Site` when its files, a command or a peer first
 * mention a second site.
 */
import type { Objection, Prepared } from '../../shared/config/change.ts'
import { votersOf } from '../../shared/replication/deployment.ts'
import type { Deployment } from '../deployment/deployment.ts'
import { isPaired, isPassive } from '../quorum/core/site-state.ts'
import type { Quorum } from '../quorum/quorum.ts'
import type { Site } from './site.ts'

export type LoadSite = () => { readonly Site: typeof Site }

export class Pairing {
  site: Site | null = null
  private readonly quorum: Quorum
  private readonly deployment: Deployment
  private readonly loadCode: LoadSite

  constructor(quorum: Quorum, deployment: Deployment, loadCode: LoadSite) {
    const { metadata, store } = quorum.server
    this.quorum = quorum
    this.deployment = deployment
    this.loadCode = loadCode
    quorum.replication.wiring.gates.admission.isStandby = () => isPassive(quorum.memberState.site)
    metadata.listen('site', names => deployment.id !== '' && names.has('record') && this.open().changed())
    store.onPrepare(['quorum-writes', 'appendonly', 'dir'], (changed): Prepared | Objection => {
      const ends = (name: string): boolean =>
        name === 'appendonly' ? !store.bool(name) : name === 'dir' || store.text(name) === 'no'
      const name = this.isPaired ? changed.find(ends) : undefined
      return name === undefined
        ? {}
        : { name, reason: 'this is one of two sites: see "holdfast site detach"' }
    })
  }

  get isPaired(): boolean {
    return isPaired(this.quorum.memberState.site)
  }

  /** The error for a command that would give this server another role, or null. */
  get roleRefusal(): string | null {
    const { site } = this.quorum.memberState
    return isPassive(site)
      ? `ERR this server's site is ${site!.role}: only "holdfast site" changes that`
      : null
  }

  open(): Site {
    this.site ??= new (this.loadCode().Site)(this.quorum, this.deployment)
    this.quorum.founding.site = this.site
    return this.site
  }

  /**
   * Runs after the state file is read and before the data is loaded. A server of a site that is not active
   * starts as a replica, whatever its configuration says.
   */
  load(): void {
    const { memberState, replication, server } = this.quorum
    const { site } = memberState
    if (site === undefined) return
    this.open()
    if (site.role === 'active' || replication.isReplica()) return
    const { host, port } = votersOf(site.record.active)[0]!
    server.store.put('replicaof', [host, String(port)])
    replication.takeRole()
  }
}
