/**
 * Which requests may run under quorum writes, and which replies wait. Without a lease requests wait, because
 * an election takes only a moment; after `quorum-timeout` they are refused, and nothing of them is applied.
 */
import { type Client, clientState } from '../../shared/client/client.ts'
import { isSentinel } from '../../shared/client/peers.ts'
import { type CommandEntry, flagBit, READS } from '../../shared/command/entry.ts'
import { isHelloChannel } from '../../shared/commands/pubsub/hello-channel.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { QuorumCheck, Verdict } from '../engine/admission/gates.ts'
import type { CommitRule } from '../log/commit.ts'
import type { Parts } from './parts.ts'
import { governs } from './sync-set.ts'

const CHANGES = flagBit.write | flagBit.may_replicate
const DATA = READS | CHANGES
const OF_REPLICATION = clientState.master | clientState.replica
/** These show data too. Like most commands that are not about keys, they have the flag `noscript`. */
const OF_LIBRARIES = ['function|list', 'function|dump']
/** Their effect is in the record of the shard. */
const OF_SLOTS = /^cluster\|(setslot|flushslots|(add|del)slots(range)?)$/
const UNFINISHED = clientState.blocked | clientState.replying

interface Standing {
  /** Until when this primary has its lease, monotonic ms. */
  leaseUntil(): number
  /** Whether this replica cannot know yet what is committed. */
  isJoining(): boolean
  /** What is wrong, for an error message. */
  trouble(): string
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
  /** Whether it had one when the turn began. */
  private leased = false
  private readonly parts: Parts
  private readonly standing: Standing

  constructor(parts: Parts, standing: Standing) {
    this.parts = parts
    this.standing = standing
  }

  now(): number {
    return this.parts.now()
  }

  mayReply(): boolean {
    return this.parts.replication.isReplica() || this.now() < this.standing.leaseUntil()
  }

  began(): void {
    const { replication } = this.parts
    if (!this.isLogged()) replication.wake()
    // The leader then sends the commit offset as soon as it advances.
    if (replication.isReplica()) replication.link.acknowledge()
  }

  isLogged(): boolean {
    const { busy, clients } = this.parts.server
    return clients.current === null && busy === null
  }

  private waitsForCommit({ quorumWrites }: Client): boolean {
    return quorumWrites ?? this.byDefault
  }

  applies(client: Client): boolean {
    if (!client.showsData) return false
    if (this.isLogged() && !client.has(UNFINISHED)) client.showsData = false
    return this.waitsForCommit(client) && (client.name === '' || !isSentinel(client))
  }

  turn(): void {
    this.awaitsRole = this.parts.shard?.isSettled === false
    this.leased = this.mayReply() && !this.awaitsRole && !this.standing.isJoining()
    if (this.leased) this.leaselessMs = 0
  }

  /** `elapsedMs` since the last call; the time of a stall does not count, since nothing could be heard. */
  tick(elapsedMs: number): void {
    const { confirmation, logger } = this.parts.server
    if (!this.leased) this.leaselessMs += elapsedMs
    confirmation.commit.tick(elapsedMs)
    const closed = this.timedOut(true) ? confirmation.commit.giveUp() : 0
    if (closed > 0) logger.warning(`Quorum: closed ${closed} connections whose requests were not confirmed.`)
  }

  private timedOut(needsCommit: boolean): boolean {
    const { confirmation, settings } = this.parts.server
    const stalledMs = needsCommit ? confirmation.commit.stalledMs : 0
    return Math.max(this.leaselessMs, stalledMs) >= settings.quorumTimeoutMillis
  }

  /** The error that a write would get now, or null. */
  writesRefused(): string | null {
    return !this.parts.replication.isReplica() && this.timedOut(this.byDefault) ? this.error() : null
  }

  private error(): string {
    const isUnheard = this.awaitsRole && this.parts.replication.isReplica()
    const trouble = isUnheard ? 'no new primary is heard on the cluster bus' : this.standing.trouble()
    return `NOREPLICAS No quorum: ${trouble}`
  }

  /** Whether the request moves slots of a shard with a sync set, or their keys. */
  private reshards({ name }: CommandEntry, flags: number): boolean {
    if ((flags & (flagBit.admin | flagBit.asking)) === 0 || !governs(this.parts.file.state.set)) return false
    return (flags & flagBit.asking) !== 0 || OF_SLOTS.test(name)
  }

  check(client: Client, entry: CommandEntry, args: Args, flags: number): Verdict | null {
    if (this.parts.shard !== null && this.reshards(entry, flags)) {
      // The writes of all connections depend on it, also under `optional`.
      client.quorumWrites ??= true
      flags |= flagBit.write
    }
    if (((flags & DATA) === 0 && !OF_LIBRARIES.includes(entry.name)) || client.has(OF_REPLICATION))
      return null
    const waits = this.waitsForCommit(client)
    if (!waits && (flags & CHANGES) === 0) return null
    if (entry.name === 'publish' && isHelloChannel(args, 1)) return null
    if (this.timedOut(waits)) {
      this.refused++
      return { error: this.error() }
    }
    if (!this.leased) return 'postpone'
    if (waits) client.showsData = true
    return null
  }
}
