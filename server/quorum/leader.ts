/**
 * This server as the leader of one epoch: it renews its lease with heartbeats, finds the commit offset from
 * what the members confirm, and changes the sync set.
 */

import type { ShardRecord } from '../cluster/core/ownership/shard-record.ts'
import { QUORUM_MODES, type QuorumMode } from '../config/settings.ts'
import { type Address, nameOf } from '../peers/address.ts'
import { PING } from '../replication/keepalives.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import type { Term } from './durability.ts'
import type { MemberLink } from './member-links.ts'
import { type MemberStatus, nextMembers } from './membership.ts'
import { type Heartbeat, type Receipt, readReceipt } from './messages.ts'
import { type Parts, self } from './parts.ts'
import { Progress } from './progress.ts'
import { Level } from './state-file.ts'
import { MEMBERS_MAX, mostMembers, reachedByMajority, type SyncSet, sameAddress } from './sync-set.ts'

/** The share of the lease time that the leader uses: clocks run at slightly different speeds. */
const LEASE_USED = 0.95
/** A member is removed when it has not answered for this many lease times. */
const GONE_LEASES = 10

/** What the leader knows of another server. */
interface Contact {
  /** The link on which it last accepted a heartbeat, and when. */
  link: MemberLink | null
  heardAt: number
  /** Until when we have the lease from it. */
  grantedUntil: number
  /** The version of the set that it has saved; 0 for none of this epoch. */
  version: number
  /** The offset that it has confirmed, at which level, and on which connection. */
  peer: ReplicaPeer | null
  confirmed: number
  level: Level
  /** It has replies that wait for the commit offset; and the offset that it was last told. */
  waiting: boolean
  told: number
  /** A new server answers at its address. */
  displaced: boolean
  /** Another ID answers at its address, even if only to refuse: it has left the set, or lost its state. */
  hasLeft: boolean
}

export class Leader {
  readonly term: Term
  readonly contacts = new Map<string, Contact>()
  /** Monotonic ms. */
  leaseUntil = 0
  hadLease = false
  private readonly parts: Parts
  /** A member has promised a later epoch to a candidate that is no longer at work. */
  private readonly outdated: (epoch: number) => void
  private readonly since: number
  private over = false
  private readonly progress = new Progress()
  /** The commit offset that `tellAll` has sent last. */
  private toldAll = -1
  /** See `Heartbeat.needed`. */
  private needed = -1
  /** Versions with a new record that no majority has saved yet, and the end of the log before each. */
  private readonly unsaved: { readonly version: number; readonly offset: number }[] = []
  /** The offset after the entry that goes with the last record. */
  private recordedAt: number
  /** The end of the log when a weaker mode was asked for; -1 if none is. */
  private weakenedAt = -1

  /** The saved set has the new epoch. The replication ID must be one that no earlier epoch has used. */
  constructor(parts: Parts, outdated: (epoch: number) => void) {
    const { replicationLog } = parts.server
    this.parts = parts
    this.outdated = outdated
    this.since = parts.now()
    // A logs a write in epoch 2 and dies. B logs another at that offset in epoch 3, and dies too. A is
    // elected again and copies its write to a majority. If that committed it, B could still win with its
    // later data epoch, and undo it. So inherited writes are committed only with this first entry of our own
    // epoch (Raft, section 5.4.2).
    this.logEntry()
    this.term = { epoch: this.set.epoch, replid: parts.replication.history.id, from: replicationLog.end }
    this.recordedAt = replicationLog.end
  }

  private get set(): SyncSet {
    return this.parts.file.state.set!
  }

  /** Logs an entry that changes no key, and that every read waits for. */
  private logEntry(): void {
    const { confirmation, replicationLog } = this.parts.server
    replicationLog.append(PING, 0, PING.length)
    confirmation.commit.changes?.addAll()
  }

  get hasLease(): boolean {
    return this.parts.now() < this.leaseUntil
  }

  end(): void {
    this.over = true
  }

  contact(id: string): Contact {
    return this.contacts.getOrInsertComputed(id, () => ({
      link: null,
      heardAt: this.since,
      grantedUntil: 0,
      version: 0,
      peer: null,
      confirmed: -1,
      level: Level.memory,
      waiting: false,
      told: -1,
      displaced: false,
      hasLeft: false,
    }))
  }

  // Heartbeats ----------------------------------------------------------------------------------------------

  tick(): void {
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
    const { parts, set } = this
    const { commit } = parts.server.confirmation
    if (set.founding) return
    const isEarly = parts.now() - this.since < set.leaseMs
    const offsets = set.members.map(({ id }) => {
      if (id === parts.file.state.id) return commit.offset
      const { peer, confirmed } = this.contact(id)
      return isEarly || parts.replication.primary.peers.has(peer!) ? confirmed : commit.offset
    })
    this.needed = Math.min(...offsets)
    parts.retention.keepFrom(this.needed)
  }

  /** `anyway`: also where an earlier one is unanswered. */
  sendHeartbeats(anyway: boolean): void {
    const { callers, file, links, replication } = this.parts
    const replicas = [...replication.primary.peers].filter(
      ({ knowsQuorum, port }) => knowsQuorum && port !== 0,
    )
    const targets = [
      ...this.set.members.filter(({ id }) => id !== file.state.id),
      ...replicas.map(({ ip, port }) => ({ host: ip, port })),
      ...callers.members(),
    ]
    for (const link of new Set(targets.map(address => links.to(address))))
      if (anyway || link.idle) this.beat(link)
  }

  invite(address: Address): void {
    const link = this.parts.links.to(address)
    if (link.idle) this.beat(link)
  }

  private beat(link: MemberLink): void {
    const { parts, set, term } = this
    const { confirmation, replicationLog } = parts.server
    const commit = confirmation.commit.offset
    const { replid, from: mark } = term
    const from = self(parts)
    const beat: Heartbeat = {
      kind: 'heartbeat',
      from,
      set,
      replid,
      mark,
      commit,
      end: replicationLog.committed,
      needed: this.needed,
      stalledMs: Math.ceil(confirmation.commit.stalledMs),
    }
    const sentAt = parts.now()
    link.ask(beat, text => {
      const receipt = text === null ? null : readReceipt(text)
      if (receipt !== null && !this.over) this.answered(link, beat, receipt, sentAt)
    })
  }

  private answered(link: MemberLink, { set, commit }: Heartbeat, receipt: Receipt, sentAt: number): void {
    const { id, accepted, epoch, backs } = receipt
    const { file } = this.parts
    const isMember = this.set.members.some(member => member.id === id)
    const there = this.set.members.find(member => sameAddress(member, link.address))
    if (there !== undefined && !isMember) {
      const former = this.contact(there.id)
      former.displaced ||= accepted
      // The member's old address has passed to another server. If the member answers at a new address, it has
      // only moved; otherwise it has left.
      former.hasLeft ||= former.link === link || !this.isOnline(former)
    }
    if (!accepted) {
      const isAhead = receipt.setId === set.id && epoch > set.epoch
      if (isAhead && (backs === '' || backs === file.state.id)) this.outdated(epoch)
      return
    }
    const contact = this.contact(id)
    // One ID answers on two links: a server has two addresses, or its state file was copied to another.
    // Taking both would mix the grants and versions of two processes, so the first link keeps the ID while it
    // works.
    if (contact.link !== link && this.isOnline(contact)) return
    for (const other of this.contacts.values()) if (other.link === link) other.link = null
    contact.link = link
    contact.heardAt = this.parts.now()
    contact.displaced = false
    contact.hasLeft = false
    contact.version = set.version
    contact.waiting = receipt.waiting
    contact.told = commit
    if (!set.founding) contact.grantedUntil = sentAt + set.leaseMs * LEASE_USED
    this.parts.seenAs ||= receipt.seen
    this.renew()
    if (this.unsaved.length > 0) this.advance()
    this.tellCommit(contact)
    this.reconfigure()
  }

  isOnline(contact: Contact): boolean {
    return this.isHeard(contact) && contact.link!.failure === null
  }

  isHeard({ link, heardAt }: Contact): boolean {
    return link !== null && this.parts.now() - heardAt < this.set.leaseMs
  }

  /**
   * A firewall resets our connection to a member and refuses new ones. The member takes that for our death
   * and tells a candidate, which then does not wait for our lease to end (`Election.hasStopped`). So a
   * member's grant ends with the connection on which we got it.
   */
  lost(link: MemberLink): void {
    for (const contact of this.contacts.values()) {
      if (contact.link !== link) continue
      contact.grantedUntil = 0
      this.beat(link)
    }
    this.renew()
  }

  private renew(): void {
    const { file } = this.parts
    const own = file.failure === null && !this.set.founding ? Number.POSITIVE_INFINITY : 0
    this.leaseUntil = reachedByMajority(this.set, id => {
      return id === file.state.id ? own : this.contact(id).grantedUntil
    })
    this.hadLease ||= this.hasLease
    this.parts.changed()
  }

  // Committing ----------------------------------------------------------------------------------------------

  /** A member's REPLCONF ACK. */
  confirmed(id: string, peer: ReplicaPeer, offset: number, level: Level, waiting: boolean): void {
    const contact = this.contact(id)
    const first = contact.confirmed < 0
    contact.confirmed = Math.min(offset, this.parts.server.replicationLog.end)
    contact.peer = peer
    contact.level = level
    contact.waiting = waiting
    this.advance()
    this.tellCommit(contact)
    if (first) this.parts.after(0, () => this.reconfigure())
  }

  /** The offset that a server has confirmed as safely as the mode demands, or -1. */
  confirmedBy(id: string): number {
    const { file, durability } = this.parts
    const needed = this.set.mode === 'fsync' ? Level.synced : Level.memory
    if (id === file.state.id) return durability.level >= needed ? durability.confirm(this.term) : -1
    const { confirmed, level } = this.contact(id)
    return level >= needed ? confirmed : -1
  }

  /** After progress of a member, or of our own file. */
  advance(): void {
    const { commit } = this.parts.server.confirmation
    const { unsaved } = this
    while (unsaved.length > 0 && this.isSaved(unsaved[0]!.version)) unsaved.shift()
    const confirmed = reachedByMajority(this.set, id => this.confirmedBy(id))
    const offset = Math.min(confirmed, unsaved[0]?.offset ?? confirmed)
    if (offset <= commit.offset || offset < this.term.from || this.set.founding) return
    commit.advance(offset)
    for (const contact of this.contacts.values()) this.tellCommit(contact)
    this.parts.shard?.committed()
    if (this.weakenedAt >= 0 && offset >= this.weakenedAt) this.parts.after(0, () => this.reconfigure())
  }

  /** Also to members that have no reply waiting for it. */
  tellAll(): void {
    const { offset } = this.parts.server.confirmation.commit
    if (offset <= this.toldAll) return
    this.toldAll = offset
    for (const { link, told } of this.contacts.values()) if (link !== null && told < offset) this.beat(link)
  }

  /** At each tick, before the deadlines of requests. */
  watchProgress(): void {
    const { file, server } = this.parts
    const { commit } = server.confirmation
    const advances = this.progress.look(this.set, commit.target, id => {
      const peer = id === file.state.id ? null : this.contact(id).peer
      return { received: peer?.received ?? 0, confirmed: this.confirmedBy(id) }
    })
    if (advances) commit.progressed()
    server.slowWork.announce(commit.graceMs)
  }

  private tellCommit({ link, waiting, told }: Contact): void {
    if (waiting && link?.idle && told < this.parts.server.confirmation.commit.offset) this.beat(link)
  }

  // The set -------------------------------------------------------------------------------------------------

  /**
   * Changes the record of the shard. Suppose that we take a slot, confirm a write to it, and die before a
   * majority has saved the new record: our successor would have the key and not claim its slot. So nothing
   * that is logged from now on is committed before a majority has saved the record.
   */
  record(shard: ShardRecord): void {
    const { replication, server } = this.parts
    const { replicationLog } = server
    this.unsaved.push({ version: this.set.version + 1, offset: replicationLog.end })
    this.logEntry()
    this.recordedAt = replicationLog.end
    this.parts.file.save({ set: { ...this.set, shard, version: this.set.version + 1 } })
    this.spread()
    replication.wake()
  }

  /** Whether every later leader will have our record, or a later one. */
  get isRecorded(): boolean {
    return this.parts.server.confirmation.commit.offset >= this.recordedAt
  }

  /** Makes the next version of the set, if one is due. */
  reconfigure(): void {
    if (this.over) return
    const { file, server } = this.parts
    const { set } = this
    const statuses = this.statuses()
    const current = new Map(statuses.map(({ member }) => [member.id, member]))
    const least = server.store.number('quorum-min-servers')
    const mode = server.settings.quorumWrites
    const leaseMs = server.store.number('quorum-lease')
    if (set.founding) {
      const members = statuses.filter(({ caughtUp }) => caughtUp).map(({ member }) => member)
      const ready = members.length >= least && members.some(({ id }) => id === file.state.id)
      if (ready || mode === 'no') {
        const founders = ready ? members.slice(0, MEMBERS_MAX) : set.members
        this.change({ founding: false, mode, members: founders, shard: this.parts.shard?.describe() })
      } else if (mode !== set.mode) this.change({ mode })
      return
    }
    if (!this.hasLease || this.parts.shard?.isSettled === false || this.owesMode(mode)) return
    if (set.ending || mode === 'no') {
      if (!set.ending) this.change({ ending: true })
      else if (this.isSaved()) this.change({ mode: 'no' })
      return
    }
    const members = this.mayChangeMembers() ? nextMembers(set, statuses, least) : null
    const moved = set.members.some(member => !sameAddress(member, current.get(member.id)!))
    if (members === null && !moved && mode === set.mode && leaseMs === set.leaseMs) return
    this.change({ mode, leaseMs, members: (members ?? set.members).map(({ id }) => current.get(id)!) })
  }

  /**
   * A write waits for a majority's fsync, and an operator sets a weaker mode. If that took effect at once,
   * the write would be confirmed with less than it was promised. So the change waits while this is true:
   * until the writes before it are committed or given up.
   */
  private owesMode(mode: QuorumMode): boolean {
    const { confirmation, replicationLog, settings } = this.parts.server
    const { commit } = confirmation
    if (QUORUM_MODES.indexOf(mode) >= QUORUM_MODES.indexOf(this.set.mode) || this.set.ending) {
      this.weakenedAt = -1
      return false
    }
    if (this.weakenedAt < 0) this.weakenedAt = replicationLog.end
    // After the timeout their connections are closed, and the weaker mode may be the way out.
    if (commit.offset < this.weakenedAt && commit.stalledMs < settings.quorumTimeoutMillis) return true
    this.weakenedAt = -1
    return false
  }

  /** Whether a majority has saved that version. */
  private isSaved(version = this.set.version): boolean {
    const { set } = this
    const { failure, state } = this.parts.file
    return mostMembers(set, id => (id === state.id ? failure === null : this.contact(id).version >= version))
  }

  /**
   * A write is committed on A and B of the set ABC. D and E are added, and C, D and E are a majority without
   * the write, which could elect one of them. So the members change only when a majority of the present
   * version has saved that version and holds all that is committed.
   */
  private mayChangeMembers(): boolean {
    const { offset } = this.parts.server.confirmation.commit
    const hasAll = (id: string): boolean => this.confirmedBy(id) >= offset
    return offset >= this.term.from && this.isSaved() && mostMembers(this.set, hasAll)
  }

  private statuses(): MemberStatus[] {
    const { parts, set } = this
    const me = self(parts)
    const listed = (id: string): Address | undefined => set.members.find(member => member.id === id)
    const host = me.host || parts.seenAs || (listed(me.id)?.host ?? '')
    const { commit } = parts.server.confirmation
    // Under load a replica never has the latest commit offset, so one that has a recent one counts as caught
    // up.
    const target = Math.max(this.term.from, commit.recentOffset)
    const statuses = [{ member: { ...me, host }, caughtUp: this.confirmedBy(me.id) >= target, gone: false }]
    for (const id of new Set([...set.members.map(member => member.id), ...this.contacts.keys()])) {
      if (id === me.id) continue
      const contact = this.contact(id)
      const heard = this.isHeard(contact)
      const address = heard ? contact.link!.address : listed(id)
      const gone = contact.displaced || parts.now() - contact.heardAt > GONE_LEASES * set.leaseMs
      const caughtUp = heard && !gone && this.confirmedBy(id) >= target
      if (address !== undefined) {
        statuses.push({ member: { id, host: address.host, port: address.port }, caughtUp, gone })
      } else if (gone) this.contacts.delete(id)
    }
    return statuses
  }

  private change(changes: Partial<SyncSet>): void {
    const { file, server } = this.parts
    const set = { ...this.set, ...changes, version: this.set.version + 1 }
    const isGrowing = (set.founders?.length ?? 0) < server.store.number('quorum-min-servers')
    if (isGrowing && !set.founding) set.founders = set.members.map(nameOf)
    file.save({ set })
    const members = set.members.map(nameOf).join(', ')
    const mode = set.ending && set.mode !== 'no' ? 'ending' : `mode ${set.mode}`
    server.logger.notice(`Quorum: version ${set.version} of the sync set, ${mode}: ${members}.`)
    this.spread()
  }

  private spread(): void {
    this.sendHeartbeats(true)
    this.renew()
    if (!this.over) this.advance()
  }
}
