/**
 * This server in its deployment (docs/internals/members.md). The record travels as metadata. The state file
 * has a copy, because data may be replaced by some that lacks it: a backup, or that of an outside primary.
 */
import { latin1Bytes } from '../../shared/bytes/text.ts'
import type { Objection, Prepared } from '../../shared/config/change.ts'
import {
  type DeploymentRecord,
  type DeploymentState,
  isLater,
  readRecord,
  votersOf,
} from '../../shared/replication/deployment.ts'
import { HELLO_CHANNEL, ROLE_CHANGED } from '../../shared/replication/hello.ts'
import { word } from '../../shared/replication/schema.ts'
import { logTogether } from '../catalog/logging.ts'
import { mayBeReplaced } from '../engine/admission/quiet-log.ts'
import type { Server } from '../engine/server.ts'
import { nameOf } from '../peers/address.ts'
import { isPaired, isPassive } from '../quorum/core/site-state.ts'
import type { Quorum } from '../quorum/quorum.ts'
import type { Roster } from '../quorum/roster.ts'
import { type Member, sameAddress } from '../quorum/sync-set.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import { Cache } from './cache.ts'
import {
  flawOf,
  hasMajority,
  isAmong,
  obstacleToSet,
  refuseChange,
  refuseFounding,
  tracked,
} from './changes.ts'
import { Introductions } from './introductions.ts'
import { memberIdOf, type Present, presentAt } from './presence.ts'
import { Removal } from './removal.ts'

const DIRECTIVE = 'deployment-id'
const NO_RECORD =
  'this server has no record of its deployment. "holdfast members found" founds a new deployment; to a ' +
  'running one, "holdfast members add" or "replace" adds this server'
const UNSURE =
  'the state file of this server was damaged, so it waits until most voters follow it. If they are gone ' +
  'for good, remove the damaged file'
const PAIRED = 'it is one of two sites. If this one has lost its data, promote the other'
const REMOVED =
  'this server was removed from its deployment, which has another primary. Stop it, or bring it back with ' +
  '"holdfast members add"'

export class Deployment implements Roster {
  readonly introductions: Introductions
  readonly removal: Removal
  /** Null in a store. */
  readonly cache: Cache | null
  /** The one that this server announces; '' for none. */
  readonly machine: string
  private readonly announcedZone: string
  id: string
  /** Whether this primary has learned that it was removed while it was away. */
  isRemoved = false
  voters: readonly Member[] | null = null
  /** The record in the metadata. */
  private logged: DeploymentRecord | null = null
  /** A place in the log that is not before that record; null until the next review. */
  private loggedBy: { readonly history: string; readonly offset: number } | null = null
  /** Whether this process has had data that is older than any record. */
  private hasEarlierData = false
  /** Whether only the damaged state file may have known of a sync set, whose members would not follow us. */
  private isUnsure = false
  private told: { state: DeploymentState | null; record: DeploymentRecord | null } = {
    state: null,
    record: null,
  }
  private readonly quorum: Quorum
  private readonly server: Server

  constructor(quorum: Quorum, machine = '', zone = '') {
    const { replication, server } = quorum
    const { metadata, store } = server
    this.quorum = quorum
    this.server = server
    this.machine = machine
    this.announcedZone = zone
    this.id = store.text(DIRECTIVE)
    quorum.founding.roster = this
    this.introductions = new Introductions(quorum, this)
    this.removal = new Removal(quorum, this)
    this.cache = store.bool('cache-mode') ? new Cache(quorum) : null
    replication.wiring.introducer = this.introductions
    server.authority.exclusion = () => this.exclusion()
    metadata.listen('deployment', () => {
      this.readLogged()
      if (this.logged !== null && !server.loading) quorum.after(0, () => this.review())
    })
    store.onPrepare([DIRECTIVE], (): Prepared | Objection =>
      this.record === null ? {} : { reason: `this server belongs to the deployment ${this.id}` },
    )
    store.onChange(DIRECTIVE, () => {
      this.hasEarlierData ||= this.id === '' && !quorum.enforced
      this.id = store.text(DIRECTIVE)
      this.readLogged()
      server.authority.review()
      // The primary hears of it in the handshake.
      replication.link.suspend()
    })
  }

  /** After the state file is read. Returns null, or why the server must not start. */
  load(): string | null {
    const { kept } = this
    this.voters = votersIn(kept)
    if (kept === null || kept.id === this.id) return null
    if (this.id !== '') {
      return (
        `The data in this directory belongs to the deployment ${kept.id}, but ${DIRECTIVE} is ${this.id}. ` +
        `Correct the directive; or remove ${this.server.store.path('quorum-state-file')} to use the ` +
        'data in another deployment.'
      )
    }
    this.id = kept.id
    this.server.store.put(DIRECTIVE, [kept.id])
    return null
  }

  private readLogged(): void {
    const { metadata, store } = this.server
    const record = readRecord(metadata.get('deployment', this.id))
    // A copy of a deployment may have its ID, and must not call its members.
    const domain = store.text('deployment-domain')
    this.logged = !domain || record?.members.some(({ host }) => host.endsWith(`.${domain}`)) ? record : null
    this.loggedBy = null
  }

  /** The data stays until the next primary's replaces it, but its record is no longer ours. */
  leave(): void {
    this.logged = null
    this.hasEarlierData = false
    this.server.authority.review()
  }

  private get kept(): DeploymentRecord | null {
    return this.quorum.memberState.deployment ?? null
  }

  get record(): DeploymentRecord | null {
    const { kept, logged } = this
    return kept !== null && (logged === null || isLater(kept, logged)) ? kept : logged
  }

  /** Null without an ID. */
  get state(): DeploymentState | null {
    const { quorum, server } = this
    if (this.id === '') return null
    if (this.record !== null) return this.isConfirmed ? 'confirmed' : 'recorded'
    if (quorum.governs) return 'unrecorded'
    if (this.introductions.isFoundLacking && !quorum.replication.isReplica()) return 'outsider'
    return this.hasEarlierData || server.keyspace.keys() > 0 ? 'unrecorded' : 'unfounded'
  }

  private get isConfirmed(): boolean {
    const { loggedBy, quorum } = this
    if (this.isRemoved) return false
    if (
      !this.server.authority.leads ||
      this.record !== this.logged ||
      loggedBy?.history !== quorum.replication.history.id
    )
      return false
    return quorum.enforced ? this.server.confirmation.commit.offset >= loggedBy.offset : this.kept !== null
  }

  /** In a cluster an empty node has no slots anyway. */
  get mustJoin(): boolean {
    const { inCluster, loading } = this.server
    if (this.id === '' || this.logged !== null || inCluster || loading) return false
    return this.state === 'unfounded' || this.state === 'outsider'
  }

  /** Why this server must not serve data, or null. */
  private exclusion(): string | null {
    const ofSite = this.quorum.founding.site?.refusal
    if (ofSite) return ofSite
    if (this.mustJoin) return NO_RECORD
    if (this.isRemoved) return REMOVED
    return this.isUnsure ? UNSURE : null
  }

  get zone(): string {
    const named = this.server.store.text('availability-zone')
    return this.announcedZone || (word(named) ? named : '')
  }

  get present(): Present {
    return presentAt(this.quorum, this)
  }

  // The record ----------------------------------------------------------------------------------------------

  /** About ten times a second, and after a change of the record. */
  review(): void {
    const { quorum, server } = this
    const { replication } = quorum
    if (this.id === '' || server.loading || server.busy !== null) return
    this.hasEarlierData ||=
      this.state === 'unrecorded' || (replication.linkUp() && this.introductions.isPrimaryServing)
    if (this.isRemoved !== this.removal.review()) {
      this.isRemoved = !this.isRemoved
      if (this.isRemoved) server.logger.warning(`Deployment: ${REMOVED}.`)
    }
    this.cache?.review()
    if (!replication.isReplica()) this.maintain()
    if (this.loggedBy?.history !== replication.history.id)
      this.loggedBy = { history: replication.history.id, offset: server.replicationLog.end }
    const awaits = this.awaitsVoters(this.loggedBy.offset)
    // A replica may have kept a version that was undone, so there the log counts.
    const current = replication.isReplica() ? replication.linkUp() && this.logged : this.record
    const isNew = current && current !== this.kept && !isPassive(quorum.memberState.site)
    // A new state file would hide the damage to the last one, and members that have lost theirs too would
    // replace their later data by ours.
    const lacksSet = quorum.enforced && !quorum.governs && quorum.file.obstacle() !== null
    if (isNew && !awaits && !lacksSet) quorum.handle({ type: 'deployment', record: current })
    this.isUnsure = awaits && quorum.file.obstacle() !== null
    server.authority.review()
    const { record, state, told } = this
    if (state === told.state && record === told.record) return
    this.told = { state, record }
    this.voters = votersIn(record)
    if (state === 'unfounded' && !server.inCluster) server.logger.notice(`Deployment: ${NO_RECORD}.`)
    server.pubsub.publish(latin1Bytes(HELLO_CHANNEL), latin1Bytes(ROLE_CHANGED))
  }

  /**
   * Without quorum writes a primary may have been replaced unawares. If it alone had a record, it would take
   * its role back by that. So its first record counts only when most voters have it.
   */
  private awaitsVoters(offset: number): boolean {
    const { quorum, record } = this
    if (this.kept !== null || quorum.enforced || quorum.replication.isReplica()) return false
    if (record === null) return true
    const present = presentAt(quorum, this, offset)
    return votersOf(record).length > 1 && !hasMajority(tracked(record, present), present)
  }

  /** On a primary: logs a record that the data lacks, and keeps the servers' entries current. */
  private maintain(): void {
    const { record, server } = this
    if (record === null || !server.authority.may('append') || mayBeReplaced(server)) return
    const { present } = this
    const next = tracked(record, present)
    const refounds = this.cache?.isFounder && hasMajority(next, present)
    if (!server.authority.leads && !refounds) return
    if (record !== this.logged) return this.log(record)
    if (!this.isConfirmed && !refounds) return
    // A replica may announce any text as its address.
    if (next !== record && readRecord(JSON.stringify(next)) !== null)
      this.log({ ...next, version: record.version + 1 })
  }

  private log(record: DeploymentRecord): void {
    const { logger, metadata } = this.server
    logTogether(this.quorum, () => {
      for (const [id] of metadata.entries('deployment')) if (id !== this.id) metadata.delete('deployment', id)
      metadata.set('deployment', this.id, JSON.stringify(record))
    })
    if (this.kept === null) this.quorum.replication.primary.requestAcks()
    const voters = votersOf(record).map(nameOf).join(', ')
    logger.notice(`Deployment: version ${record.version} of the record, with the voters ${voters}.`)
  }

  /** DEPLOYMENT FOUND, unless the site refuses it. Returns an error, or null. */
  found(record: DeploymentRecord): string | null {
    const { present, quorum, record: own } = this
    // Whoever skips a generation has seen a founding after ours: we run on a backup from before it.
    const last = own !== null && record.generation > own.generation + 1 && !quorum.governs ? null : own
    if (last !== null && ((this.server.authority.leads && this.kept !== null) || quorum.governs))
      return 'ERR the deployment is founded already'
    if (this.state === 'outsider' || quorum.state === 'outsider')
      return 'ERR the deployment is founded already: other servers have its data, which this one lacks'
    const error = this.take(record, refuseFounding(record, last, present), () => {
      if (isPaired(quorum.memberState.site)) quorum.handle({ type: 'site', site: undefined })
    })
    if (error === null) quorum.foundIfDue()
    return error
  }

  /** DEPLOYMENT RECALL. The server is then like one that has restarted with its state file and no data. */
  recall(record: DeploymentRecord): string | null {
    const { quorum, record: own, server } = this
    if (this.cache === null || server.inCluster || quorum.governs)
      return 'ERR only a cache with sentinels goes on without its data'
    const error = this.errorIn(record)
    if (error !== null || (own !== null && !isLater(record, own))) return error
    server.logger.notice('Deployment: no server has the data of this cache, so it begins empty.')
    quorum.handle({ type: 'deployment', record })
    this.review()
    return null
  }

  /** DEPLOYMENT SET. Returns an error, or null. */
  change(wanted: DeploymentRecord): string | null {
    const { present, record: last } = this
    if (last === null) return `ERR ${NO_RECORD}`
    if (!this.isConfirmed) return 'TRYAGAIN the last version of the record is not confirmed yet'
    const record = tracked(wanted, present)
    return this.take(record, refuseChange(record, last, present))
  }

  private errorIn(record: DeploymentRecord): string | null {
    const flaw = record.id === this.id ? flawOf(record) : `this server's ${DIRECTIVE} is '${this.id}'`
    return flaw === null ? null : `ERR the record is refused: ${flaw}`
  }

  private take(record: DeploymentRecord, refusal: string | null, prepare?: () => void): string | null {
    const error = this.errorIn(record) ?? refusal
    if (error !== null) return error
    if (!this.server.authority.may('append')) return 'TRYAGAIN this server takes no writes now'
    prepare?.()
    this.log(record)
    this.review()
    return null
  }

  // For quorum writes ---------------------------------------------------------------------------------------

  get locatedVoters(): readonly Member[] {
    const { members } = tracked(this.record!, this.present)
    return this.voters!.map(voter => {
      const { host, port } = members.find(({ id }) => id === voter.id) ?? voter
      return { id: voter.id, host, port }
    })
  }

  isLeftOut(voter: Member): boolean {
    return this.cache !== null && !isAmong(this.present, voter)
  }

  get hasFoundedData(): boolean {
    const { divergence, skippedKeys } = this.server
    const { site } = this.quorum.memberState
    // A majority has the beginning of a committed site epoch, so a founder that comes late needs no data.
    const counts = isPaired(site) ? !site.left.includes(site.record.charter.origin) : this.logged !== null
    return counts && divergence.command === null && skippedKeys === 0
  }

  /** An empty server has nothing to lose, so it joins without waiting for a sentinel. */
  calledBy(leader: Member): void {
    const { replication } = this.quorum
    const { link } = replication
    const isEmpty = this.record === null && !this.hasEarlierData && this.server.keyspace.keys() === 0
    if (!isEmpty || this.server.inCluster || link.phase === 'transfer' || sameAddress(link, leader)) return
    this.server.logger.notice(`Deployment: this empty server joins ${nameOf(leader)}, which has called it.`)
    replication.follow(leader.host, leader.port)
  }

  obstacle(): string | null {
    if (isPaired(this.quorum.memberState.site)) return PAIRED
    const { cache, present, record } = this
    if (record === null) return NO_RECORD
    return cache === null ? obstacleToSet(record, present) : cache.obstacle(record, present)
  }

  isStranger({ deploymentId }: ReplicaPeer): boolean {
    return this.id !== '' && deploymentId !== '' && deploymentId !== this.id
  }

  mayLead(peer: ReplicaPeer): boolean {
    const memberId = memberIdOf(this.quorum, this, peer)
    return this.voters?.some(({ id }) => id === memberId) ?? true
  }
}

function votersIn(record: DeploymentRecord | null): Member[] | null {
  return record && votersOf(record).map(({ id = '', host, port }) => ({ id, host, port }))
}
