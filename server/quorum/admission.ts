/**
 * Which requests may run under quorum writes, and which replies wait. Without a lease requests wait, because
 * an election takes only a moment; after `quorum-timeout` they are refused, and nothing of them is applied.
 * A writer that is faster than the majority waits until that has caught up.
 */

import { type Client, clientState } from '../../shared/client/client.ts'
import { isSentinel } from '../../shared/client/peers.ts'
import { type CommandEntry, flagBit, READS } from '../../shared/command/entry.ts'
import { isHelloChannel } from '../../shared/commands/pubsub/hello-channel.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { QuorumCheck, Verdict } from '../engine/admission/gates.ts'
import { requestsOfExec } from '../engine/exec-requests.ts'
import type { Server } from '../engine/server.ts'
import { type Commit, type CommitRule, EVERYTHING, NOTHING } from '../log/commit.ts'
import type { Replication } from '../replication/replication.ts'

const CHANGES = flagBit.write | flagBit.may_replicate
const DATA = READS | CHANGES
const OF_ALL_KEYS = flagBit.admin | flagBit.readonly
/** PROXY, which begins each connection at the URL, has the second flag. */
const BRIEF = flagBit.fast | flagBit.skip_slowlog
const OF_REPLICATION = clientState.master | clientState.replica
/** Their effect is in the record of the shard. */
const OF_SLOTS = /^cluster\|(setslot|flushslots|(add|del)slots(range)?)$/

/**
 * Writers are throttled when more than this is uncommitted; the second for those whose replies do not wait.
 */
const AHEAD_BYTES = 1 << 20
const UNAWAITED_AHEAD_BYTES = 32 << 20
/** For so long after a takeover from an outside primary, no request times out: a sync set is founded. */
const TAKEOVER_MS = 10_000

interface QuorumFacts {
  /** Monotonic ms. */
  now(): number
  /** Whether this server is in a shard of a cluster, and that has a sync set. */
  governsShard(): boolean
  /** Whether the cluster bus has yet to give this server the role that it has in the sync set. */
  awaitsRole(): boolean
  /** Why the state of the two sites makes requests wait, or null. */
  hold(): string | null
  /** Until when this primary has its lease, monotonic ms. */
  leaseUntil(): number
  /** Whether this replica cannot know yet what is committed. */
  isJoining(): boolean
  /** What is wrong, for an error message: alone, and with what an operator can do. */
  cause(): string
  trouble(): string
  /** Tells the members the commit offset, if this is the leader and they lack it. */
  tellCommit(): void
}

export class QuorumAdmission implements QuorumCheck, CommitRule {
  flags: number = DATA | flagBit.noscript
  awaitsRole = false
  /** Number of requests that got NOREPLICAS. */
  refused = 0
  /** Whether the replies of a connection that has not chosen wait. */
  byDefault = false
  /** For how long this primary has had no lease, ms. */
  private leaselessMs = 0
  /** What is left of TAKEOVER_MS. */
  private respiteMs = 0
  /** Whether it had one when the turn began. */
  private leased = false
  private readonly commit: Commit
  private readonly server: Server
  private readonly replication: Replication
  private readonly facts: QuorumFacts

  constructor(replication: Replication, facts: QuorumFacts) {
    this.commit = replication.server.confirmation.commit
    this.server = replication.server
    this.replication = replication
    this.facts = facts
  }

  now(): number {
    return this.facts.now()
  }

  mayReply(): boolean {
    return this.replication.isReplica() || this.now() < this.facts.leaseUntil()
  }

  began(): void {
    const { replication } = this
    if (!this.isLogged()) replication.wake()
    // The leader then sends the commit offset as soon as it advances.
    if (replication.isReplica()) replication.link.acknowledge()
  }

  wake(): void {
    this.replication.wake()
  }

  /**
   * A command that may take long is about to run, and no heartbeat leaves meanwhile. The replicas would hold
   * replies for writes that are committed already, so they are told the commit offset first.
   */
  mayStall(): void {
    this.facts.tellCommit()
  }

  isLogged(): boolean {
    const { busy, clients, replicationLog } = this.server
    return clients.current === null && busy === null && replicationLog.openAt < 0
  }

  applies(client: Client): boolean {
    return (client.quorumWrites ?? this.byDefault) && (client.name === '' || !isSentinel(client))
  }

  turn(): void {
    this.awaitsRole = this.facts.awaitsRole()
    this.leased = this.mayReply() && !this.awaitsRole && !this.facts.isJoining() && !this.facts.hold()
    if (this.leased) this.leaselessMs = 0
    if (this.replication.link.outside) this.respiteMs = TAKEOVER_MS
  }

  /** This server has just become the leader: requests wait for its first lease, however long it had none. */
  elected(): void {
    this.leaselessMs = 0
    this.commit.stalledMs = 0
  }

  /** `elapsedMs` since the last call; the time of a stall does not count, since nothing could be heard. */
  tick(elapsedMs: number): void {
    const { logger } = this.server
    const hasAdvanced = this.commit.tick(elapsedMs)
    if (this.respiteMs > 0) {
      this.respiteMs -= elapsedMs
      this.commit.stalledMs = 0
    } else if (!this.leased && !hasAdvanced) this.leaselessMs += elapsedMs
    const closed = this.timedOut(true) ? this.commit.giveUp() : 0
    if (closed > 0) logger.warning(`Quorum: closed ${closed} connections whose requests were not confirmed.`)
  }

  private timedOut(needsCommit: boolean): boolean {
    const stalledMs = needsCommit ? this.commit.stalledMs : 0
    return Math.max(this.leaselessMs, stalledMs) >= this.server.settings.quorumTimeoutMillis
  }

  /** Whether this replica holds ordinary reads until it has joined a sync set. */
  get awaitsSet(): boolean {
    return this.byDefault && this.facts.isJoining()
  }

  /** The error that a write would get now, or null. */
  writesRefused(): string | null {
    return !this.replication.isReplica() && this.timedOut(this.byDefault) ? this.error() : null
  }

  /** The error for a tool that asks for a copy of the data, which has to be committed; or null. */
  copyRefused(): string | null {
    const isCommitted = this.commit.covers(this.server.replicationLog.end)
    if (!this.facts.isJoining() && (isCommitted || !this.timedOut(true))) return null
    return (
      `NOREPLICAS No quorum: ${this.facts.cause()}. A copy may have writes that will be undone; to take ` +
      'it anyway, add --uncommitted to holdfast backup, or send CLIENT QUORUM OFF first'
    )
  }

  private error(): string {
    const hold = this.facts.hold()
    if (hold !== null) return `NOREPLICAS No active site: ${hold}`
    const isUnheard = this.awaitsRole && this.replication.isReplica()
    const trouble = isUnheard ? 'no new primary is heard on the cluster bus' : this.facts.trouble()
    return `NOREPLICAS No quorum: ${trouble}`
  }

  /** Whether the request moves slots of a shard with a sync set, or their keys. */
  private reshards({ name }: CommandEntry, flags: number): boolean {
    if ((flags & (flagBit.admin | flagBit.asking)) === 0 || !this.facts.governsShard()) return false
    return (flags & flagBit.asking) !== 0 || OF_SLOTS.test(name)
  }

  check(client: Client, entry: CommandEntry, args: Args, flags: number): Verdict | null {
    if (this.reshards(entry, flags)) {
      // Under `optional` this connection would not wait. But if a failover undid the move of a slot or key,
      // it would lose the confirmed writes of other connections, so resharding always waits.
      client.quorumWrites ??= true
      flags |= flagBit.write
    }
    if (client.has(OF_REPLICATION)) return null
    if (entry.name === 'exec' ? client.queue?.some(each => mayTakeLong(each.entry)) : mayTakeLong(entry))
      this.mayStall()
    // A transaction that is aborted shows that a watched key has changed.
    if ((flags & DATA) === 0 && (entry.name !== 'exec' || client.watched === null)) return null
    if ((flags & READS) !== 0) this.commit.unreadMs = 0
    const waits = this.applies(client)
    if (!waits && (flags & CHANGES) === 0) return null
    if (entry.name === 'publish' && isHelloChannel(args, 1)) return null
    const awaited = waits ? this.awaitedBy(client, entry, args, flags) : NOTHING
    const mayWrite = (flags & CHANGES) !== 0 && !this.replication.isReplica()
    if (this.timedOut(waits && (mayWrite || awaited > this.commit.offset))) {
      this.refused++
      return { error: this.error() }
    }
    if (!this.leased) return 'postpone'
    if (mayWrite && this.isAhead(client, waits) && this.throttles(client, entry)) return 'throttle'
    if (mayWrite && !waits) this.replication.primary.feeder.spares.interrupt()
    if (awaited > client.awaited) client.awaited = awaited
    return null
  }

  /**
   * Whether the majority needs more than two ticks for what is uncommitted, and this client has a part in
   * that. One with a single request at a time never has, so a bulk load does not starve it.
   */
  private isAhead(client: Client, waits: boolean): boolean {
    const { offset, pace } = this.commit
    const ahead = this.server.replicationLog.end - offset
    const most = Math.max(waits ? AHEAD_BYTES : UNAWAITED_AHEAD_BYTES, 2 * pace)
    return ahead > most && client.logged > Math.max(offset, 0)
  }

  private throttles(client: Client, { name, flags }: CommandEntry): boolean {
    const isQueued = client.has(clientState.multi) && name !== 'exec'
    if (isQueued || (flags & flagBit.blocking) !== 0 || this.timedOut(true)) return false
    this.commit.watch()
    return true
  }

  /** The offset up to which the log must be committed before the reply leaves, as far as is known by now. */
  private awaitedBy(client: Client, entry: CommandEntry, args: Args, flags: number): number {
    const { changes, offset } = this.commit
    if (changes === null || isLoggedForSure(flags)) return EVERYTHING
    // A file that ends inside a transaction has none of it, so an offset there would promise too much.
    if (this.server.replicationLog.openAt < 0) changes.stamp(this.server.replicationLog.end)
    if (entry.name !== 'exec' || client.queue === null)
      return changes.latest <= offset ? changes.latest : changes.shownBy(entry, args)
    let shown = client.has(clientState.dirtyCas) ? changes.latest : 0
    for (const queued of requestsOfExec(client.queue, args)) {
      if (isLoggedForSure(queued.entry.flags)) return EVERYTHING
      shown = Math.max(shown, changes.shownBy(queued.entry, queued.args))
    }
    return shown
  }

  called(client: Client, entry: CommandEntry, args: Args): void {
    const { changes } = this.commit
    if (changes === null || client.awaited === NOTHING || client.awaited === EVERYTHING) return
    if ((entry.flags & CHANGES) !== 0) client.awaited = EVERYTHING
    else if ((entry.flags & READS) !== 0)
      client.awaited = Math.max(client.awaited, changes.shownBy(entry, args))
  }
}

/** Such as KEYS or SAVE: its work is not limited to keys that it names. */
function mayTakeLong({ flags, keys }: CommandEntry): boolean {
  return !keys.any && (flags & OF_ALL_KEYS) !== 0 && (flags & BRIEF) === 0
}

/** A script that does not declare writes is judged by the commands that it calls. */
function isLoggedForSure(flags: number): boolean {
  return (
    (flags & flagBit.write) !== 0 || (flags & (CHANGES | flagBit.no_mandatory_keys)) === flagBit.may_replicate
  )
}
