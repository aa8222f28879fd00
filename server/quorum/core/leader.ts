/**
 * This server as the leader of one epoch: it renews its lease with heartbeats, finds the commit offset from
 * what the members confirm, and spreads the versions of the sync set.
 */

import { assert } from '../../../shared/bytes/assert.ts'
import type { ShardRecord } from '../../cluster/core/ownership/shard-schema.ts'
import { type Address, nameOf } from '../../peers/address.ts'
import type { Heartbeat, Receipt } from '../messages.ts'
import {
  isMember,
  mostMembers,
  needsSync,
  reachedByMajority,
  type SyncSet,
  sameAddress,
} from '../sync-set.ts'
import type { Context } from './context.ts'
import type { Durability } from './durability.ts'
import type { Ask, Confirmation, Link } from './events.ts'
import { replicasOf } from './facts.ts'
import { type EpochStart, Level, type Term } from './member-state.ts'
import { Contact, Progress } from './progress.ts'
import { Reconfiguration } from './reconfiguration.ts'

/** The share of the lease time that the leader uses: clocks run at slightly different speeds. */
const LEASE_USED = 0.95

export class Leader {
  readonly term: Term
  readonly contacts = new Map<string, Contact>()
  /** Monotonic ms. */
  leaseUntil = 0
  hadLease = false
  /** The version in effect. A later one takes effect when saving it has ended. */
  set: SyncSet
  private isAnnounced = false
  private awaitsDisk = false
  private readonly ctx: Context
  private readonly durability: Durability
  private readonly reconfiguration: Reconfiguration
  /**
   * Called when a member has voted in a later epoch for a candidate that has given up. That member will never
   * accept our heartbeats, so we must be elected again, in a still later epoch.
   */
  private readonly outdated: (epoch: number) => void
  private readonly since: number
  private over = false
  /** The offset of our last `commit`. */
  private committed = -1
  /** The greatest offset that another server has confirmed. */
  private furthest = -1
  private readonly progress = new Progress()
  /** The commit offset that `tellAll` has sent last. */
  private toldAll = -1
  /** See `Heartbeat.needed`. */
  private needed = -1
  /**
   * In a cluster: versions with new slots that no majority has saved yet, and the end of the log before each.
   */
  private readonly unsaved: { readonly version: number; readonly offset: number }[] = []
  /** The offset after our first entry or, in a cluster, after the one for the last change of slots. */
  private recordedAt: number
  /** Where the earlier epochs in our log begin. */
  private readonly epochHistory: readonly EpochStart[]

  /** The state has the set with the new epoch. The replication ID must be one that no epoch has used. */
  constructor(ctx: Context, durability: Durability, outdated: (epoch: number) => void) {
    this.ctx = ctx
    this.durability = durability
    this.reconfiguration = new Reconfiguration(ctx, this)
    this.outdated = outdated
    this.since = ctx.now
    this.set = ctx.state.set!
    this.epochHistory = durability.epochHistory
    // A logs a write in epoch 2 and dies. B logs another at that offset in epoch 3, and dies too. A is
    // elected again and copies its write to a majority. If that committed it, B could still win with its
    // later data epoch, and undo it. So inherited writes are committed only with this first entry of our own
    // epoch (Raft, section 5.4.2).
    this.recordedAt = this.appendEntry()
    this.term = { epoch: this.set.epoch, replid: ctx.facts.replid, from: this.recordedAt }
  }

  /**
   * Sends the first heartbeats. Until then no member knows that we lead. If we could not save a new set, we
   * would restart without it and take writes beside it; so then each tick tries again.
   */
  announce(): void {
    this.awaitsDisk = this.ctx.saved.set?.id !== this.set.id
    if (this.awaitsDisk) return
    this.isAnnounced = true
    this.sendHeartbeats(true)
    this.tick()
  }

  /** Returns the offset after the entry. */
  private appendEntry(): number {
    this.ctx.emit({ type: 'appendEntry' })
    return this.ctx.facts.end + this.ctx.setting.entryBytes
  }

  get commitOffset(): number {
    return Math.max(this.committed, this.ctx.facts.commit.offset)
  }

  get hasLease(): boolean {
    return this.ctx.now < this.leaseUntil
  }

  end(): void {
    this.over = true
  }

  contact(id: string): Contact {
    return this.contacts.get(id) ?? this.contacts.getOrInsert(id, new Contact(this.since))
  }

  // Heartbeats ----------------------------------------------------------------------------------------------

  tick(): void {
    if (this.awaitsDisk) return this.announce()
    if (!this.isAnnounced) return
    this.retain()
    this.sendHeartbeats(false)
    this.renew()
    this.reconfigure()
  }

  /**
   * Keeps the log from the least offset that a connected member has confirmed. Just after an election no
   * member is connected yet, so for one lease time all count: otherwise they would find their place gone.
   */
  private retain(): void {
    const { ctx, set } = this
    const isEarly = ctx.now - this.since < set.leaseMs
    const offsets = set.members.map(({ id }) => {
      if (id === ctx.state.id) return this.commitOffset
      const { feed, confirmed } = this.contact(id)
      return isEarly || this.isConnected(feed) ? confirmed : this.commitOffset
    })
    this.needed = Math.min(...offsets)
    ctx.emit({ type: 'retain', offset: this.needed })
  }

  /** With `anyway`, also to members that have not answered the last one. */
  private sendHeartbeats(anyway: boolean): void {
    const { ctx } = this
    const newcomers = ctx.setting.voters?.filter(({ id }) => !isMember(this.set, id)) ?? []
    const members = [...this.set.members, ...newcomers].filter(({ id }) => id !== ctx.state.id)
    for (const link of ctx.linksTo([...members, ...replicasOf(ctx.setting), ...ctx.callers.members()]))
      if (anyway || ctx.isIdle(link)) this.beat(link)
  }

  /** A server has asked to join, and gets a heartbeat at once. */
  invite(address: Address): void {
    const link = this.ctx.link(address)
    if (this.isAnnounced && this.ctx.isIdle(link)) this.beat(link)
  }

  /** `isBrief`: it only tells a follower the commit offset, which may happen after each write. */
  private beat(link: Link, isBrief = false): void {
    const { commitOffset, ctx, set, term } = this
    const { commit, complete } = ctx.facts
    const beat: Heartbeat = {
      kind: 'heartbeat',
      from: ctx.self,
      set,
      replid: term.replid,
      mark: term.from,
      commit: commitOffset,
      end: complete,
      needed: this.needed,
      stalledMs: commitOffset > commit.offset ? 0 : Math.ceil(commit.stalledMs),
      milestones: isBrief ? undefined : this.epochHistory,
    }
    ctx.ask(link, beat, 'lease', this)
  }

  answered({ link, request, sentAt }: Ask, receipt: Receipt): void {
    const { ctx } = this
    const { set, commit } = request as Heartbeat
    const { id, accepted, epoch, backs } = receipt
    const there = this.set.members.find(member => sameAddress(member, link.address))
    if (there !== undefined && !isMember(this.set, id)) {
      const former = this.contact(there.id)
      former.displaced ||= accepted
      // The member's old address has passed to another server. If the member answers at a new address, it has
      // only moved; otherwise it has left.
      former.hasLeft ||= former.link === link || !this.isOnline(former)
    }
    if (!accepted) {
      const isAhead = receipt.setId === set.id && epoch > set.epoch
      if (isAhead && (backs === '' || backs === ctx.state.id)) this.outdated(epoch)
      return
    }
    const contact = this.contact(id)
    // One ID answers on two links: a server has two addresses, or its state file was copied to another.
    // Taking both would mix the grants and versions of two processes, so the first link keeps the ID while it
    // works.
    if (contact.link !== link && this.isOnline(contact)) return
    for (const other of this.contacts.values()) if (other.link === link) other.link = null
    contact.link = link
    contact.heardAt = this.ctx.now
    contact.displaced = false
    contact.hasLeft = false
    contact.version = set.version
    contact.lacksSync = receipt.lacksSync === true
    contact.lacksFile = receipt.lacksFile === true
    contact.zone = receipt.zone
    contact.waiting = receipt.waiting
    contact.told = commit
    contact.grantedUntil = sentAt + set.leaseMs * LEASE_USED
    this.ctx.seenAs ||= receipt.seen
    this.renew()
    if (this.unsaved.length > 0) this.advance()
    this.tellCommit(contact)
    this.reconfigure()
  }

  /**
   * That server has signalled that it runs a long command, so it does not count as gone. Returns whether a
   * majority is alive with it.
   */
  waitsFor(id: string): boolean {
    const { ctx, set } = this
    if (!isMember(set, id)) return false
    this.contact(id).heardAt = ctx.now
    return mostMembers(set, each => each === ctx.state.id || this.isHeard(this.contact(each)))
  }

  isConnected(feed: number): boolean {
    return this.ctx.setting.feeds.some(({ connection }) => connection === feed)
  }

  isOnline(contact: Contact): boolean {
    return this.isHeard(contact) && contact.link!.failure === null
  }

  isHeard({ link, heardAt }: Contact): boolean {
    return link !== null && this.ctx.now - heardAt < this.set.leaseMs
  }

  /**
   * A firewall resets our connection to a member and refuses new ones. The member takes that for our death
   * and tells a candidate, which then does not wait for our lease to end (`Election.hasStopped`). So a
   * member's grant ends with the connection on which we got it.
   */
  lost(link: Link): void {
    for (const contact of this.contacts.values()) {
      if (contact.link !== link) continue
      contact.grantedUntil = 0
      this.beat(link)
    }
    this.renew()
  }

  /**
   * The lease lasts for as long as the grants of a majority do. Our own counts while we can save our state.
   */
  private renew(): void {
    const { failure, state } = this.ctx
    const own = failure === null && this.isAnnounced ? Number.POSITIVE_INFINITY : 0
    this.leaseUntil = reachedByMajority(this.set, id =>
      id === state.id ? own : this.contact(id).grantedUntil,
    )
    this.hadLease ||= this.hasLease
    this.ctx.changed()
  }

  // Committing ----------------------------------------------------------------------------------------------

  /** A member's REPLCONF ACK. An offset beyond our log cannot be of our stream, and is ignored. */
  confirmed({ id, feed, epoch, offset, level, waiting }: Confirmation): void {
    if (epoch !== this.term.epoch || !(offset >= 0 && offset <= this.ctx.facts.end)) return
    const contact = this.contact(id)
    const first = contact.confirmed < 0
    contact.confirmed = offset
    contact.feed = feed
    contact.level = level
    contact.waiting = waiting
    this.furthest = Math.max(this.furthest, offset)
    if (!this.awaitsOthers) this.advance()
    this.tellCommit(contact)
    if (first) this.reconfigureSoon()
  }

  /** The offset that a server has confirmed as safely as the mode demands, or -1. */
  readonly confirmedBy = (id: string): number => {
    const { ctx, durability } = this
    const needed = needsSync(this.set) && !this.isExcused(id) ? Level.synced : Level.memory
    if (id === ctx.state.id) return durability.level >= needed ? durability.confirm(this.term) : -1
    const { confirmed, level } = this.contact(id)
    return level >= needed ? confirmed : -1
  }

  /** In the mode `durable`, a server whose operator has switched its file off confirms from memory. */
  isExcused(id: string): boolean {
    const { ctx } = this
    return (
      this.set.mode === 'durable' && (id === ctx.state.id ? !ctx.facts.hasFile : this.contact(id).lacksFile)
    )
  }

  /** Whether the commit offset cannot advance before another member confirms more. */
  get awaitsOthers(): boolean {
    return this.committed >= 0 && this.furthest <= this.committed && this.set.members.length > 1
  }

  /**
   * Moves the commit offset to the greatest that a majority has confirmed, once that includes our first
   * entry.
   */
  advance(): void {
    const { unsaved } = this
    while (unsaved.length > 0 && this.isSaved(unsaved[0]!.version)) unsaved.shift()
    const confirmed = reachedByMajority(this.set, this.confirmedBy)
    const offset = Math.min(confirmed, unsaved[0]?.offset ?? confirmed)
    if (offset <= this.commitOffset || offset < this.term.from) return
    assert(offset <= this.ctx.facts.end, 'a leader commits no more than it has logged')
    this.committed = offset
    this.ctx.emit({ type: 'commit', offset })
    for (const contact of this.contacts.values()) this.tellCommit(contact)
    if (this.reconfiguration.awaits(offset)) this.reconfigureSoon()
  }

  /**
   * Whether the commit offset has advanced since `tellAll`. Requests check this first, which spares most a
   * step.
   */
  get hasNews(): boolean {
    return this.commitOffset > this.toldAll
  }

  /**
   * Tells all members the commit offset. Usually only those get it at once that have a reply waiting for it.
   */
  tellAll(): void {
    const offset = this.commitOffset
    this.toldAll = offset
    for (const { link, told } of this.contacts.values())
      if (link !== null && told < offset) this.beat(link, true)
  }

  /** Restarts the timeout of requests if a majority is getting closer to the next commit. */
  watchProgress(): void {
    const { ctx } = this
    const advances = this.progress.look(this.set, ctx.facts.commit.target, id => {
      const feed = id === ctx.state.id ? null : this.contact(id).feed
      const received = ctx.setting.feeds.find(({ connection }) => connection === feed)?.received ?? 0
      return { received, confirmed: this.confirmedBy(id) }
    })
    if (advances) ctx.emit({ type: 'progressed' })
  }

  private tellCommit({ link, waiting, told }: Contact): void {
    if (waiting && link !== null && told < this.commitOffset && this.ctx.isIdle(link)) this.beat(link, true)
  }

  // The set -------------------------------------------------------------------------------------------------

  /**
   * In a cluster: puts the shard's new slots into the set. Suppose that we take a slot, confirm a write to
   * it, and die before a majority has saved that version: our successor would have the key and not claim its
   * slot. So nothing that is logged from now on is committed before a majority has saved the version.
   */
  record(shard: ShardRecord): void {
    const latest = this.ctx.state.set!
    const version = latest.version + 1
    this.unsaved.push({ version, offset: this.ctx.facts.end })
    this.recordedAt = this.appendEntry()
    this.propose({ ...latest, shard, version })
  }

  /**
   * Whether our first entry and our last change of slots are committed, so that every later leader has them.
   */
  get isRecorded(): boolean {
    return this.commitOffset >= this.recordedAt
  }

  /** An operator has seen that writes may be missing, so the next version of the set no longer says so. */
  acknowledgeLoss(): void {
    const latest = this.ctx.state.set!
    if (latest.lostSince !== undefined)
      this.propose({ ...latest, lostSince: undefined, version: latest.version + 1 })
  }

  private reconfigureSoon(): void {
    this.ctx.emit({ type: 'after', ms: 0, event: { type: 'reconfigure', round: this } })
  }

  /** Makes the next version of the set, if one is due. */
  reconfigure(): void {
    const { ctx, set } = this
    if (this.over || !this.isAnnounced || set !== ctx.state.set) return
    const changes = this.reconfiguration.due()
    if (changes !== null) this.change(changes)
  }

  /** Whether a majority has saved that version. */
  isSaved(version = this.set.version): boolean {
    return mostMembers(this.set, id => this.hasSaved(id, version))
  }

  /** Whether a majority has saved the present version, and keeps what its mode promises. */
  get isModeInForce(): boolean {
    const { ctx, durability, set } = this
    const lacksSync = (id: string): boolean => (id === ctx.state.id ? durability : this.contact(id)).lacksSync
    return mostMembers(set, id => this.hasSaved(id, set.version) && !lacksSync(id))
  }

  private hasSaved(id: string, version: number): boolean {
    const { failure, saved, state } = this.ctx
    if (id !== state.id) return this.contact(id).version >= version
    return failure === null && saved.set?.epoch === this.set.epoch && this.set.version >= version
  }

  private change(changes: Partial<SyncSet>): void {
    const { ctx } = this
    const set = { ...this.set, ...changes, version: this.set.version + 1 }
    this.propose(set)
    const members = set.members.map(nameOf).join(', ')
    const mode = set.ending && set.mode !== 'no' ? 'ending' : `mode ${set.mode}`
    ctx.log('notice', `version ${set.version} of the sync set, ${mode}: ${members}.`)
  }

  private propose(set: SyncSet): void {
    this.ctx.save({ set })
    this.ctx.whenSaved({ type: 'spread', round: this, set })
  }

  /** We have saved a new version of the set. It takes effect, and the members get it with a heartbeat. */
  spread(set: SyncSet): void {
    this.set = set
    this.sendHeartbeats(true)
    this.renew()
    if (!this.over) this.advance()
  }
}
