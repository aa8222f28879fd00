/**
 * This server as others ask it: it makes promises to candidates, grants the lease to a leader, and takes only
 * the stream of the epoch that it has promised.
 */

import { type Client, clientState } from '../../shared/client/client.ts'
import type { QuorumMode } from '../config/settings.ts'
import { type Address, nameOf } from '../peers/address.ts'
import type { Term } from './durability.ts'
import type { Heartbeat, Receipt, Report, RequestVote } from './messages.ts'
import type { Parts } from './parts.ts'
import { BLANK } from './state-file.ts'
import { governs, replaces, type SyncSet, sameAddress } from './sync-set.ts'

export class Follower {
  /** The stream that we take, and where it comes from; null while no leader of our epoch is known. */
  term: (Term & { readonly leader: Address }) | null = null
  /** The leader or candidate that we last heard from, and until when that counts. */
  private backed = { id: '', until: 0 }
  /** Who has our promise for the current epoch; '' if we do not remember. */
  private promisedTo = ''
  /** The ID of the set that we have left, until the next REPLICAOF. */
  private left = ''
  /** The last lease that we granted, and the connection on which we did. */
  private lease: { holder: string; until: number; client: Client | null; hungUp: boolean }
  private readonly parts: Parts
  /** Another server has our promise, or leads: we must neither lead nor stand. */
  private readonly superseded: () => void

  constructor(parts: Parts, superseded: () => void) {
    this.parts = parts
    this.superseded = superseded
    this.lease = { holder: '', until: 0, client: null, hungUp: false }
  }

  /**
   * The state file is read. We may have granted a lease, crashed and restarted within its time. A candidate
   * that heard of no lease from us would then serve beside the old leader. So we assume a whole one.
   */
  restore(): void {
    const { set } = this.parts.file.state
    if (!governs(set)) return
    this.lease = { holder: set.leader, until: this.parts.now() + set.leaseMs, client: null, hungUp: false }
  }

  get backs(): string {
    return this.parts.now() < this.backed.until ? this.backed.id : ''
  }

  /** The leader, if it was heard within the lease time. */
  get leader(): Address | null {
    return this.backs === '' ? null : (this.term?.leader ?? null)
  }

  /** The link has a new target. If it is not the leader, the next heartbeat corrects that. */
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

  /** Takes a version of the set that replaces ours. */
  learn(set: SyncSet | null): void {
    const ours = this.parts.file.state.set
    if (set !== null && ours !== null && ours.mode !== 'no' && replaces(set, ours)) this.adopt(set)
  }

  /** Makes this our set. Promises and data of another one mean nothing in it. */
  adopt(set: SyncSet, epoch = 0): void {
    const { file, replication, server } = this.parts
    const before = file.state.set
    const same = before?.id === set.id
    if (!same || set.mode === 'no') this.release()
    if (!same) server.confirmation.commit.forget()
    // A later leader has dissolved the set, and may not have what we could not commit.
    else if (set.mode === 'no' && !replication.isReplica()) server.confirmation.commit.giveUp()
    const mode = (of: SyncSet | null): QuorumMode | undefined => (of?.ending ? 'no' : of?.mode)
    const directive = mode(before) === mode(set) ? server.settings.quorumWrites : mode(set)!
    const state = same ? file.state : BLANK
    file.save({ ...(same ? {} : BLANK), set, directive, epoch: Math.max(state.epoch, epoch) })
    if (directive !== server.settings.quorumWrites) server.store.put('quorum-writes', [directive])
    this.parts.changed()
  }

  /** @throws FileError */
  leave(): void {
    const { file } = this.parts
    const { id } = file.state.set!
    file.remove()
    this.left = id
    this.release()
  }

  /** We neither back nor follow anybody. */
  release(): void {
    this.term = null
    this.promisedTo = ''
    this.backed = { id: '', until: 0 }
    this.superseded()
  }

  // Elections -----------------------------------------------------------------------------------------------

  /** Returns whether the candidate has our vote. */
  vote({ from, set, epoch }: RequestVote): boolean {
    const { file, server } = this.parts
    if (!governs(file.state.set) || set.id !== file.state.set.id) return false
    if (epoch > file.state.epoch) {
      server.logger.notice(`Quorum: voting for ${nameOf(from)}, the candidate for epoch ${epoch}.`)
      this.superseded()
      this.promise(epoch, from.id)
    }
    if (epoch !== file.state.epoch || this.promisedTo !== from.id) return false
    this.back(from.id)
    return file.failure === null
  }

  /**
   * We report offset 100 to a candidate, then confirm 120 to the old leader, which commits it; the candidate
   * wins with 100, and the write is lost. So the stream is cut before we report, and the promise is saved,
   * because a restart must not undo it.
   */
  promise(epoch: number, candidate: string): void {
    this.term = null
    this.promisedTo = candidate
    this.parts.replication.link.suspend()
    this.parts.file.save({ epoch })
    this.back(candidate)
  }

  back(id: string): void {
    this.backed = { id, until: this.parts.now() + this.parts.file.state.set!.leaseMs }
  }

  // The leader ----------------------------------------------------------------------------------------------

  /** Returns whether the leader has the lease from us. */
  heartbeat(beat: Heartbeat, client: Client): boolean {
    const { file, server } = this.parts
    const { from, set } = beat
    if (set.mode === 'no') {
      if (!server.loading) this.learn(set)
      return false
    }
    if (server.loading || from.id === file.state.id || !this.accepts(beat)) return false
    const ours = file.state.set
    const fresh = ours?.id !== set.id || this.term?.replid !== beat.replid
    if (fresh) this.superseded()
    if (ours?.id !== set.id || replaces(set, ours) || set.epoch > file.state.epoch) this.adopt(set, set.epoch)
    if (fresh) this.enter(beat)
    else if (this.strays(from)) this.parts.replication.follow(from.host, from.port)
    this.back(from.id)
    if (this.parts.replication.history.id === beat.replid) {
      const { commit } = server.confirmation
      commit.advance(beat.commit)
      if (governs(set)) this.parts.retention.keepFrom(beat.needed ?? beat.commit)
      commit.stalledMs = Math.min(commit.stalledMs, beat.stalledMs ?? commit.stalledMs)
    }
    if (file.failure !== null) return false
    const until = Math.max(this.lease.until, this.parts.now() + set.leaseMs)
    this.lease = { holder: from.id, until, client, hungUp: false }
    return true
  }

  private accepts({ set, replid }: Heartbeat): boolean {
    const { file, replication } = this.parts
    const { set: ours, epoch, rival } = file.state
    if (ours?.id === set.id) return ours.mode !== 'no' && set.epoch >= epoch && rival === undefined
    if (governs(ours)) return replaces(set, ours)
    // A member of another deployment had our address, and its leader still calls it. So a server without a
    // set joins only the leader whose stream it is taking already.
    return replication.history.id === replid && replication.linkUp() && this.mayJoin(set)
  }

  mayJoin(set: SyncSet | null): boolean {
    return set?.id !== this.left && this.parts.server.store.bool('replica-announced')
  }

  /** The first heartbeat of a leader, or the first since REPLICAOF. */
  private enter({ from, set, replid, mark, end }: Heartbeat): void {
    const { file, replication, server } = this.parts
    // We have confirmed writes and lost them in a crash. The leader may have committed them on our word, so
    // we count again only when we have all that it has logged by now, not just its first entry.
    this.term = { epoch: set.epoch, replid, from: file.state.intact ? mark : end, leader: from }
    this.promisedTo = ''
    server.logger.notice(`Quorum: following ${nameOf(from)}, the leader of epoch ${set.epoch}.`)
    if (set.shard !== undefined && !replication.isReplica()) this.parts.shard?.deposed(set.shard)
    if (!replication.linkUp() || replication.history.id !== replid)
      this.parts.replication.follow(from.host, from.port)
    this.parts.changed()
  }

  /** Whether the link leads elsewhere and is down. One that works may use another name of the leader. */
  private strays(leader: Address): boolean {
    const { replication } = this.parts
    return !replication.linkUp() && !sameAddress(replication.link, leader)
  }

  /** A connection has ended, and not because we closed it. */
  disconnected(client: Client): void {
    if (client !== this.lease.client) return
    this.lease.client = null
    this.lease.hungUp = !client.has(clientState.closed | clientState.closeAfterReply)
  }

  // Answers -------------------------------------------------------------------------------------------------

  receipt(accepted: boolean, seen: string): Receipt {
    const { file, server } = this.parts
    const { id, epoch, set } = file.state
    return {
      id,
      accepted,
      setId: set?.id ?? '',
      epoch,
      backs: this.backs,
      waiting: server.confirmation.commit.waiting > 0,
      seen,
    }
  }

  /** As a server that does not lead. */
  report(accepted: boolean, seen: string): Report {
    const { file, durability, replication, server } = this.parts
    const { holder, until, hungUp } = this.lease
    return {
      ...this.receipt(accepted, seen),
      set: file.state.set,
      leader: this.leader,
      leading: false,
      asynchronous: false,
      intact: durability.intact,
      dataEpoch: durability.dataEpoch,
      replid: replication.history.id,
      offset: server.replicationLog.committed,
      leaseHolder: holder,
      leaseLeftMs: Math.max(0, Math.ceil(until - this.parts.now())),
      holderGone: hungUp,
    }
  }
}
