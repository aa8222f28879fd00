/** Performs the decisions about sites on the live server, and logs them. */
import { votersOf } from '../../shared/replication/deployment.ts'
import { isForced, recordOfSite } from '../../shared/replication/sites.ts'
import { logTogether } from '../catalog/logging.ts'
import { isPassive, type SiteState } from '../quorum/core/site-state.ts'
import type { Quorum } from '../quorum/quorum.ts'
import type { Action, Facts } from './core/facts.ts'
import { keepLostWrites } from './lost-tail.ts'
import type { SiteObserver } from './observer.ts'

const KEEP_AGAIN_MS = 5000

export class SitePerformer {
  /** Why the lost writes could not be saved, or null. */
  failure: string | null = null
  private isKeeping = false
  private readonly quorum: Quorum
  private readonly observer: SiteObserver

  constructor(quorum: Quorum, observer: SiteObserver) {
    this.quorum = quorum
    this.observer = observer
  }

  perform(action: Action, facts: Facts): void {
    const { observer, quorum } = this
    const { replication, server } = quorum
    switch (action.type) {
      case 'log':
        if (action.record.seal !== undefined) replication.wiring.onSiteStep()
        logTogether(quorum, () => server.metadata.set('site', 'record', JSON.stringify(action.record)))
        quorum.handle({ type: 'review' })
        return replication.wake()
      case 'follow':
        observer.followed = action.replid
        return replication.follow(action.address.host, action.address.port)
      case 'forget':
        return quorum.handle({ type: 'site', site: undefined })
      case 'stand':
        return quorum.handle({ type: 'stand', ordered: false })
      case 'sync':
        // The file is synced at each write from now on, until `Quorum.refresh` sets this by the next sync
        // set.
        server.confirmation.quorumSyncs = true
        return replication.wake()
      case 'keep':
        return this.keep(action.fork)
      default:
        return this.save(action, facts)
    }
  }

  private save(action: Extract<Action, { state: SiteState }>, facts: Facts): void {
    const { isLeader, isWhole, site, state: before } = facts
    const { observer, quorum } = this
    const { replication, server } = quorum
    const { state } = action
    if (action.type !== 'note') {
      replication.wiring.onSiteStep()
      // A server that leaves or enters a set becomes a replica, which needs some address. The link stays
      // closed until we hear of a primary, because `followed` is empty.
      const voters = votersOf(state.record.active)
      const { host, port } = voters.find(({ id }) => id !== quorum.memberId) ?? voters[0]!
      observer.followed = ''
      observer.roleAt = quorum.now()
      replication.follow(host, port)
      // Once we have no sync set, nothing holds back uncommitted bytes or the replies that wait for them. So
      // we disconnect those replicas and clients first.
      replication.primary.dropAll()
      server.reply.spill()
      server.confirmation.commit.giveUp()
    }
    // A site without a primary cannot log its member record, so its servers take that from the site record.
    const isTold = isPassive(state) || action.type !== 'note'
    const deployment = isTold ? recordOfSite(state.bid?.record ?? state.record, site) : undefined
    const entry = action.type === 'enter' ? { set: action.set, hasData: action.hasData, isWhole } : undefined
    quorum.handle({ type: 'site', site: state, deployment, entry, leaves: action.type === 'leave' })
    if (state.role === before?.role && state.record.epoch === before.record.epoch) return
    if (state.role === 'active') replication.wiring.onSiteStep()
    const { active, epoch } = state.record
    const text = `Site: role ${state.role}; ${active.id} is the active site of epoch ${epoch}.`
    server.logger[state.role === 'deposed' ? 'warning' : 'notice'](text)
    if (before === undefined || (quorum.leader === null && !isLeader)) return
    const who = active.id === site ? 'This' : 'The other'
    const how = isForced(state.record) ? 'a forced promotion' : 'a switch'
    server.journal?.record({
      kind: 'failover',
      topic: 'site',
      severity: isForced(state.record) ? 'warning' : 'info',
      text: `${who} site has become the active one by ${how}, in epoch ${epoch}.`,
    })
  }

  private keep(fork: number): void {
    const { observer, quorum } = this
    const { logger } = quorum.server
    if (this.isKeeping) return
    this.isKeeping = true
    // The epoch becomes part of the file's title, by which a replay recognises writes that it has applied
    // before. So a server that learns of the promotion late must use the epoch of that promotion too.
    const { record } = observer.state!
    keepLostWrites(quorum, fork, (fork < 0 ? record : (record.forced ?? record)).epoch, result => {
      if ('error' in result) {
        if (this.failure === null) logger.warning(`Site: can't keep the lost writes: ${result.error}`)
        this.failure = result.error
        return quorum.after(KEEP_AGAIN_MS, () => (this.isKeeping = false))
      }
      this.failure = null
      this.isKeeping = false
      if (result.path !== '') logger.warning(`Site: what only this server had is kept in ${result.path}.`)
      const { state } = observer
      if (state !== undefined)
        quorum.handle({ type: 'site', site: { ...state, lost: encodeURI(result.path) } })
    })
  }
}
