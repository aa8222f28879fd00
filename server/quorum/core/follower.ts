/**
 * The answers of a member to the others: it votes for candidates, accepts the heartbeats of a leader, and
 * takes only the stream of the epoch that it has promised.
 *
 * A member *backs* the leader or candidate that it has last heard from, for one lease time. It tells
 * pre-candidates so, which keeps them from disturbing that server. Accepting a heartbeat also *grants the
 * lease*: the member promises to tell any candidate how much of that time is left.
 */

import type { QuorumMode } from '../../config/settings.ts'
import { type Address, nameOf } from '../../peers/address.ts'
import type { Heartbeat, Receipt, Report, RequestVote } from '../messages.ts'
import { governs, isMember, replaces, type SyncSet, sameAddress } from '../sync-set.ts'
import type { Context } from './context.ts'
import type { Durability } from './durability.ts'
import { BLANK, type EpochStart, type MemberState, type Term } from './member-state.ts'
import { isPaired, isPassive } from './site-state.ts'

export class Follower {
  /** The stream that we take, and where it comes from; null while no leader of our epoch is known. */
  term: (Term & { readonly leader: Address }) | null = null
  /** The leader or candidate that we last heard from, and until when that counts, by `patientNow`. */
  private backed = { id: '', until: 0 }
  /** Who has our promise for the current epoch; '' if we do not remember. */
  private promisedTo = ''
  /** The candidate that last got our vote, if it asked for the votes of all members. */
  private recoverer = ''
  /**
   * The ID of the set that we have left by QUORUM LEAVE. We do not join it again before the next REPLICAOF.
   */
  left = ''
  /** See `Report.opening`. */
  isOpening = false
  /** The last lease that we granted, and the connection on which we did. */
  private lease = { holder: '', until: 0, connection: -1, hungUp: false }
  private readonly ctx: Context
  private readonly durability: Durability
  /** Called when we vote for another server, or follow one. We must then neither lead nor stand. */
  private readonly superseded: () => void

  constructor(ctx: Context, durability: Durability, superseded: () => void) {
    this.ctx = ctx
    this.superseded = superseded
    this.durability = durability
  }

  /**
   * The state file is read. We may have granted a lease, crashed and restarted within its time. A candidate
   * that heard of no lease from us would then serve beside the old leader. So we assume a whole one.
   */
  restore(): void {
    const { set } = this.ctx.state
    if (!governs(set)) return
    this.lease = { holder: set.leader, until: this.ctx.now + set.leaseMs, connection: -1, hungUp: false }
  }

  get backs(): string {
    return this.ctx.patientNow < this.backed.until ? this.backed.id : ''
  }

  /** The leader, if it was heard within the lease time. */
  get leader(): Address | null {
    return this.backs === '' ? null : (this.term?.leader ?? null)
  }

  /** REPLICAOF has given us a new primary. If that is not the leader, the next heartbeat corrects it. */
  pointedAt(address: Address): void {
    this.left = ''
    if (this.term !== null && !sameAddress(this.term.leader, address)) this.term = null
  }

  /** Whether the last server to which we granted the lease has closed its connection. */
  get isHolderGone(): boolean {
    return this.lease.hungUp
  }

  /** Whether a candidate that has our promise is at work. */
  get backsCandidate(): boolean {
    return this.backs !== '' && this.term === null
  }

  /** Whether that candidate is another server, and is about to go on after a loss of power. */
  get backsRecovery(): boolean {
    return this.backsCandidate && this.backs === this.recoverer
  }

  /** Takes a version of the set that replaces ours. */
  learn(set: SyncSet | null): void {
    const ours = this.ctx.state.set
    if (set !== null && ours !== null && ours.mode !== 'no' && replaces(set, ours) && this.isOfSite(set))
      this.adopt(set)
  }

  /**
   * A new replica copies the leader's data. Before it gets a heartbeat, most members lose their data. It now
   * has the only copy, but neither a set nor a data epoch, so an operator who accepts the loss would choose
   * another server and overwrite that copy. So it takes both from a member whose last stream is the one that
   * it has. It does not become intact by that.
   */
  recognizeData({ leading, lostTerm, set }: Report): void {
    const { ctx, durability } = this
    if (leading || lostTerm === undefined || !governs(set) || !durability.hasUnnoted(lostTerm)) return
    if (ctx.state.set === null && this.mayJoin(set) && this.isOfSite(set)) this.adopt(set)
    if (ctx.state.set?.id === set.id) ctx.save(durability.reached(lostTerm))
  }

  /**
   * Joins a set that was founded from the deployment's record with us as a member (../bootstrap.ts). We take
   * it from any server of the deployment, so the set survives if its first leader dies at once.
   */
  bind(set: SyncSet, hasData: boolean): void {
    const { id, set: ours } = this.ctx.state
    const isNew = set.generation > (ours?.generation ?? 0) && !governs(ours)
    if (!isNew || !governs(set) || !isMember(set, id) || !this.isOfSite(set)) return
    this.ctx.emit({ type: 'cutStream' })
    this.adopt(set, set.epoch, [], hasData)
  }

  /**
   * Makes this our set. If it is another set, and not just a later version, our votes and data epoch begin
   * anew.
   * @param epoch one that we promise at the same time
   * @param heard where the epochs of the leader's log begin
   */
  adopt(set: SyncSet, epoch = 0, heard: readonly EpochStart[] = [], isFounder = false): void {
    const { ctx } = this
    const before = ctx.state.set
    const same = before?.id === set.id
    const wasRecoverable = this.durability.isRecoverable
    if (!same || set.mode === 'no') this.release()
    if (!same) ctx.emit({ type: 'forget' })
    // We were the primary, and a later leader has switched quorum writes off. It may lack our uncommitted
    // writes, so their replies must never leave.
    else if (set.mode === 'no' && !ctx.facts.isReplica) ctx.emit({ type: 'giveUp' })
    const mode = (of: SyncSet | null): QuorumMode | undefined => (of?.ending ? 'no' : of?.mode)
    // The set's mode becomes our `quorum-writes` only when it changes. Otherwise a heartbeat would undo the
    // value that an operator has just set here, as the first step of a rolling change.
    const isUnchanged = same && set.mode !== 'no' && mode(before) === mode(set)
    const directive = isUnchanged ? ctx.state.directive : mode(set)!
    if (directive !== ctx.state.directive) ctx.emit({ type: 'setDirective', mode: directive })
    const promised = Math.max(same ? ctx.state.epoch : 0, epoch)
    const earlierData = same ? this.durability.tableWith(heard) : heard
    const first = same ? {} : this.firstState(set, isFounder, wasRecoverable)
    if (isFounder) ctx.emit({ type: 'vouch', replid: null })
    ctx.save({ ...first, set, directive, epoch: promised, earlierData })
    ctx.changed()
  }

  /** What we save about our data when we enter another set. */
  private firstState(set: SyncSet, isFounder: boolean, wasRecoverable: boolean): Partial<MemberState> {
    // If the leader of a recovery restarts before we have caught up, we must take part in another recovery.
    if (!isFounder) return { ...BLANK, unsyncedSince: wasRecoverable ? set.lostSince : undefined }
    // A founder has confirmed nothing in this set yet, so it is intact at once. The founders can then elect
    // another leader if the first dies before they have caught up.
    const founder = { ...BLANK, intact: true, level: this.durability.wanted(set) }
    if (set.lostSince === undefined || set.leader !== this.ctx.state.id) return founder
    // The members forget their old data epochs with the old set. In a second recovery, offsets alone would
    // then decide, and an abandoned branch could win. So the log that the first has chosen ranks above them.
    const { complete, replid } = this.ctx.facts
    return { ...founder, dataEpoch: set.epoch, replid, dataOffset: complete }
  }

  /** We neither back nor follow anybody. */
  release(): void {
    this.term = null
    this.promisedTo = ''
    this.backed = { id: '', until: 0 }
    this.superseded()
  }

  // Elections -----------------------------------------------------------------------------------------------

  /**
   * Returns whether we vote for that candidate. The vote is sent when it is saved, if `hasVotedFor` still
   * holds.
   */
  vote({ from, set, epoch, recovers }: RequestVote): boolean {
    const { ctx } = this
    if (!governs(ctx.state.set) || set.id !== ctx.state.set.id) return false
    if (epoch > ctx.state.epoch) {
      ctx.log('notice', `voting for ${nameOf(from)}, the candidate for epoch ${epoch}.`)
      this.superseded()
      this.promise(epoch, from.id)
    }
    if (epoch !== ctx.state.epoch || this.promisedTo !== from.id) return false
    this.back(from.id)
    this.recoverer = recovers ? from.id : ''
    return true
  }

  hasVotedFor({ from, set, epoch }: RequestVote): boolean {
    return this.isIn(set, epoch) && this.promisedTo === from.id
  }

  /** Whether that is still our epoch, and no save has failed. */
  private isIn(set: SyncSet, epoch: number): boolean {
    const { failure, state } = this.ctx
    return failure === null && state.set?.id === set.id && state.epoch === epoch
  }

  /**
   * We report offset 100 to a candidate, then confirm 120 to the old leader, which commits it; the candidate
   * wins with 100, and the write is lost. So the stream is cut before we report, and the promise is saved,
   * because a restart must not undo it.
   */
  promise(epoch: number, candidate: string): void {
    this.term = null
    this.promisedTo = candidate
    this.ctx.emit({ type: 'cutStream' })
    this.ctx.save({ epoch })
    this.back(candidate)
  }

  back(id: string): void {
    this.backed = { id, until: this.ctx.patientNow + this.ctx.state.set!.leaseMs }
  }

  // The leader ----------------------------------------------------------------------------------------------

  /** Takes a heartbeat, and returns whether we accept its sender as our leader. */
  heartbeat(beat: Heartbeat): boolean {
    const { ctx } = this
    const { from, set } = beat
    if (set.mode === 'no') {
      if (!ctx.facts.isLoading) this.learn(set)
      return false
    }
    if (ctx.facts.isLoading || from.id === ctx.state.id || !this.accepts(beat)) return false
    const ours = ctx.state.set
    const fresh = ours?.id !== set.id || this.term?.replid !== beat.replid
    if (fresh) this.superseded()
    const heard = [...(beat.milestones ?? []), { epoch: set.epoch, offset: beat.mark, replid: beat.replid }]
    if (ours?.id !== set.id || replaces(set, ours) || set.epoch > ctx.state.epoch)
      this.adopt(set, set.epoch, heard)
    else if (fresh) this.noteEpochs(heard, set.epoch)
    if (fresh) this.enter(beat)
    else if (this.strays(from)) ctx.emit({ type: 'follow', address: from })
    this.back(from.id)
    ctx.emit({ type: 'takeOffsets', beat })
    return true
  }

  /**
   * Saves where the epochs of a log begin, before we replicate that log. The save is left out if it would add
   * only the epoch `except`, because a failover would wait for it.
   */
  noteEpochs(heard: readonly EpochStart[], except = 0): void {
    const { dataEpoch, intact } = this.ctx.state
    if (!intact || heard.some(({ epoch }) => epoch > dataEpoch && epoch !== except))
      this.ctx.save({ earlierData: this.durability.tableWith(heard) })
  }

  /**
   * That server has signalled that it runs a long command. If it is our leader, we go on backing it without
   * heartbeats, and return true. Its lease is not extended.
   */
  waitsFor(id: string): boolean {
    if (this.term === null || id !== this.backed.id) return false
    this.back(id)
    return true
  }

  /**
   * Called when the heartbeat's set is saved. If we have voted meanwhile, we grant nothing: the candidate has
   * our report already, and would not wait for this lease.
   */
  grantLease({ from, set }: Heartbeat, connection: number): boolean {
    if (!this.isIn(set, set.epoch)) return false
    const until = Math.max(this.lease.until, this.ctx.now + set.leaseMs)
    this.lease = { holder: from.id, until, connection, hungUp: false }
    return true
  }

  private accepts({ set, replid }: Heartbeat): boolean {
    const { facts, state } = this.ctx
    const { set: ours, epoch } = state
    if (!this.isOfSite(set)) return false
    if (ours?.id === set.id) return ours.mode !== 'no' && set.epoch >= epoch
    if (governs(ours)) return replaces(set, ours)
    // A member of another deployment had our address, and its leader still calls it. So a server without a
    // set joins only the leader whose stream it is taking already.
    return facts.replid === replid && facts.setting.isLinkUp && this.mayJoin(set)
  }

  /** After the sites have changed their roles, members that have missed it still send the set from before. */
  private isOfSite({ mode, origin }: SyncSet): boolean {
    const { site } = this.ctx.state
    // A site is detached and switches quorum writes off. We accept the end of the set only after we have
    // heard of the detach, because a paired site must have one.
    if (mode === 'no' && isPaired(site)) return false
    return !isPaired(site) || (!isPassive(site) && origin === (site.bid ?? site).record.charter.origin)
  }

  /** A replica with `replica-announced no` stays outside of any set. */
  mayJoin(set: SyncSet | null): boolean {
    return set?.id !== this.left && this.ctx.setting.isAnnounced
  }

  /** The first heartbeat of a leader, or the first since REPLICAOF. */
  private enter({ from, set, replid, mark, end }: Heartbeat): void {
    const { ctx } = this
    // We have confirmed writes and lost them in a crash. The leader may have committed them on our word, so
    // we count again only when we have all that it has logged by now, not just its first entry.
    this.term = { epoch: set.epoch, replid, from: ctx.state.intact ? mark : end, leader: from }
    this.promisedTo = ''
    ctx.log('notice', `following ${nameOf(from)}, the leader of epoch ${set.epoch}.`)
    if (set.shard !== undefined && !ctx.facts.isReplica) ctx.emit({ type: 'deposed', shard: set.shard })
    // `follow` causes the event `roleChanged`, which updates the state.
    if (ctx.setting.isLinkUp && ctx.facts.replid === replid) ctx.changed()
    else ctx.emit({ type: 'follow', address: from })
  }

  /**
   * Whether our link is down and points to another address. One that is up may use another name of the
   * leader.
   */
  private strays(leader: Address): boolean {
    const { facts } = this.ctx
    return !facts.setting.isLinkUp && !sameAddress(facts.setting.primary, leader)
  }

  disconnected(connection: number, hungUp: boolean): void {
    if (connection === this.lease.connection) this.lease = { ...this.lease, connection: -1, hungUp }
  }

  // Answers -------------------------------------------------------------------------------------------------

  receipt(accepted: boolean, seen: string): Receipt {
    const { ctx } = this
    const { id, epoch, set } = ctx.state
    return {
      id,
      accepted,
      setId: set?.id ?? '',
      epoch,
      backs: this.backs,
      waiting: ctx.facts.commit.waiting > 0,
      seen,
      ...(this.durability.lacksSync && { lacksSync: true as const }),
      ...(!ctx.facts.hasFile && { lacksFile: true as const }),
      zone: ctx.setting.zone,
    }
  }

  /** Our answer to anything but a heartbeat. `reportOf` in step.ts adds what a leader says. */
  report(accepted: boolean, seen: string): Report {
    const { ctx, durability } = this
    const { holder, until, hungUp } = this.lease
    const isLeaderless = this.leader === null && governs(ctx.state.set)
    return {
      ...this.receipt(accepted, seen),
      set: ctx.state.set,
      leader: this.leader,
      leading: false,
      asynchronous: false,
      intact: durability.intact,
      ...(!durability.hasConfirmed && { restarted: true as const }),
      ...(durability.isUnsure && { unsure: true as const }),
      ...(this.isOpening && { opening: true as const }),
      priority: ctx.setting.priority,
      // A leader that is heard has all the writes, and we only have to catch up with it.
      ...(durability.isRecoverable &&
        this.leader === null && { recoverable: true, unsyncedSince: ctx.state.unsyncedSince }),
      ...(this.hasLost && { lost: true as const }),
      ...((this.hasLost || isLeaderless) && { lostTerm: durability.lastTerm }),
      dataEpoch: ctx.state.intact ? ctx.state.dataEpoch : durability.dataEpoch,
      heldEpoch: durability.dataEpoch,
      milestones: durability.epochHistory,
      replid: ctx.facts.replid,
      offset: ctx.facts.complete,
      leaseHolder: holder,
      leaseLeftMs: Math.max(0, Math.ceil(until - this.ctx.now)),
      holderGone: hungUp,
    }
  }

  /** Whether this member may lack writes that it has confirmed, with all its data loaded. */
  get hasLost(): boolean {
    const { ctx, durability } = this
    return governs(ctx.state.set) && !durability.intact && !ctx.facts.isLoading
  }
}
