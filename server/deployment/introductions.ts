/**
 * `REPLCONF DEPLOYMENT "<deployment ID> <member ID> <demand> [<machine>]"`, in a replica's handshake. A
 * member's address may pass to an empty server or to another deployment, whose data would replace ours. So a
 * replica demands:
 *
 *   any    the record, of whoever is at this listed address
 *   own    the record, if the primary is of our deployment
 *   data   that the primary is not unfounded, because we have keys
 *   site   that it is the active site's primary, of which we are the standby
 *   none   nothing; a sync set and the cluster bus have their own checks
 *
 * A primary of the same deployment answers `ASYNCHRONOUS` if its quorum writes are off.
 */
import { type DeploymentRecord, membersOf } from '../../shared/replication/deployment.ts'
import { word } from '../../shared/replication/schema.ts'
import type { Quorum } from '../quorum/quorum.ts'
import { sameAddress } from '../quorum/sync-set.ts'
import type { Introducer } from '../replication/handshake.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'

interface Own {
  readonly id: string
  readonly machine: string
  readonly record: DeploymentRecord | null
  /** It serves nothing for lack of a record. */
  readonly mustJoin: boolean
  isStranger(peer: ReplicaPeer): boolean
}

/** A replica that was refused asks again within this time, ms. */
const ASKED_MS = 3000
const UNFOUNDED = 'UNFOUNDED'
const ASYNCHRONOUS = 'ASYNCHRONOUS'

export class Introductions implements Introducer {
  /** As our primary has said; Redis and Valkey always serve. */
  isPrimaryServing = true
  private refusedAt = Number.NEGATIVE_INFINITY
  private readonly quorum: Quorum
  private readonly own: Own

  constructor(quorum: Quorum, own: Own) {
    this.quorum = quorum
    this.own = own
  }

  /** Whether a replica keeps asking for what this server lacks. */
  get isFoundLacking(): boolean {
    return this.quorum.now() - this.refusedAt < ASKED_MS
  }

  introduction(): string | null {
    const { id, machine } = this.own
    return id === '' ? null : `${id} ${this.quorum.memberId} ${this.demand()}${machine && ` ${machine}`}`
  }

  private demand(): string {
    const { governs, memberState, replication, server } = this.quorum
    if (memberState.site?.role === 'standby') return 'site'
    if (governs || server.inCluster) return 'none'
    if (memberState.deployment === undefined) return server.keyspace.keys() > 0 ? 'data' : 'none'
    return membersOf(memberState.deployment, 'server').some(each => sameAddress(each, replication.link))
      ? 'any'
      : 'own'
  }

  answered(line: string): void {
    this.isPrimaryServing = line !== `+${UNFOUNDED}`
    if (line === `+${ASYNCHRONOUS}`) this.quorum.after(0, () => this.takeMode())
  }

  /**
   * A new disk may have a file from before the mode was switched off, which would count at a promotion. In
   * the chart all files are current, and a new pod may be the first with a new mode.
   */
  private takeMode(): void {
    const { governs, memberState, server } = this.quorum
    const isNew = memberState.deployment === undefined && !governs && memberState.site === undefined
    if (!isNew || server.settings.quorumWrites === 'no' || server.store.text('deployment-domain') !== '')
      return
    server.logger.notice('Deployment: its quorum writes are off, so this new server takes that mode.')
    this.quorum.switchOff()
  }

  answer(peer: ReplicaPeer, text: string): { readonly status: string } | { readonly error: string } {
    const { own, quorum } = this
    const [, id, memberId, demand, machine] =
      /^([\w.-]{1,64}) ([0-9a-f]{40}) (\w+) ?([!-~]*)/.exec(text) ?? []
    if (id === undefined) return { error: 'ERR REPLCONF DEPLOYMENT: not an introduction of a replica' }
    peer.deploymentId = id
    peer.memberId = memberId!
    peer.machine = word(machine) ? machine : ''
    const { active, standby } = quorum.memberState.site?.record ?? {}
    if (demand === 'site' || (id !== own.id && (id === active?.id || id === standby?.id))) {
      peer.isStandby = demand === 'site' && id === standby?.id && quorum.leader !== null
      return peer.isStandby ? { status: 'OK' } : { error: 'NOMASTERLINK this server does not feed that site' }
    }
    if (demand === 'any' && own.isStranger(peer))
      return { error: `NOMASTERLINK this server belongs to another deployment, ${own.id}` }
    const wantsRecord = demand === 'any' || (demand === 'own' && id === own.id)
    const lacks = wantsRecord
      ? own.record === null
      : demand === 'data' && own.mustJoin && quorum.server.keyspace.keys() === 0
    const isOff =
      id === own.id && own.record !== null && quorum.state === 'off' && !quorum.replication.isReplica()
    if (!lacks) return { status: own.mustJoin ? UNFOUNDED : isOff ? ASYNCHRONOUS : 'OK' }
    if (!quorum.server.loading) this.refusedAt = quorum.now()
    quorum.server.authority.review()
    return { error: "NOMASTERLINK this server lacks the deployment's record, and so its data" }
  }
}
