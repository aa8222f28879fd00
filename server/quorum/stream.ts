/** What the sync set means for replication: whose stream this server takes, and how much it confirms. */

import type { Client } from '../../shared/client/client.ts'
import type { Address } from '../peers/address.ts'
import type { Consensus } from '../replication/consensus.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import { REPORT_BYTES } from '../replication/send-window.ts'
import type { Follower } from './follower.ts'
import type { Leadership } from './leadership.ts'
import { readReport } from './messages.ts'
import { isSelf, type Parts, self } from './parts.ts'
import { governs, sameAddress } from './sync-set.ts'

export class QuorumStream implements Consensus {
  /**
   * Whether the primary that we follow, or followed until we became one, takes writes without a quorum. Then
   * so do we, until a sync set can be founded: a rolling change of `quorum-writes` does not stop them.
   */
  asynchronous = false
  /** The offsets in the last REPLCONF ACK: what we have confirmed, and what had arrived. */
  private acknowledged = -1
  private reported = -1
  /** The last connection that was found to lead to the leader under another name. */
  private direct: Client | null = null
  private readonly parts: Parts
  private readonly follower: Follower
  private readonly leadership: Leadership

  constructor(parts: Parts, follower: Follower, leadership: Leadership) {
    this.parts = parts
    this.follower = follower
    this.leadership = leadership
  }

  get governs(): boolean {
    return governs(this.parts.file.state.set)
  }

  /** On a replica that does not stand for election. */
  tick(): void {
    const { parts } = this
    const { set } = parts.file.state
    if (governs(set) && this.follower.backs !== '' && this.mayConnect()) return this.leaveChain()
    if (!governs(set) && this.asynchronous) return
    this.join(parts.replication.link)
    // Our address may have changed, or the leader may have removed us.
    if (governs(set)) for (const member of set.members) if (!isSelf(parts, member)) this.join(member)
  }

  /**
   * We follow A; B is elected, and A becomes its replica. B's stream now reaches us through A, but our
   * confirmations end at A and never count. The link's address may also be just another name of B. So we ask
   * the server there whether it leads, and turn to the leader if it does not.
   */
  private leaveChain(): void {
    const { follower, parts } = this
    const { file, replication } = parts
    const { term } = follower
    const { client } = replication.link
    if (term === null || !replication.linkUp() || client === this.direct) return
    if (sameAddress(replication.link, term.leader)) return
    const link = parts.links.to(replication.link)
    if (!link.idle) return
    link.ask({ kind: 'join', from: self(parts), set: file.state.set }, text => {
      const report = text === null ? null : readReport(text)
      if (report === null || follower.term !== term || replication.link.client !== client) return
      if (report.leading) this.direct = client
      else replication.follow(term.leader.host, term.leader.port)
    })
  }

  /** On an outsider: finds out what the members have that call it. */
  askCallers(): void {
    const { callers, links, survivors } = this.parts
    for (const { member, set } of callers.list()) {
      const link = links.to(member)
      if (!governs(set) || !link.idle) continue
      link.ask({ kind: 'probe', from: self(this.parts), set: null }, text => {
        const report = text === null ? null : readReport(text)
        if (report !== null) survivors.note(link.address, report)
      })
    }
  }

  /** Asks a server to contact us if it leads or stands for election, and learns about its sync set. */
  private join(address: Address): void {
    const { parts } = this
    const { file, replication } = parts
    const link = parts.links.to(address)
    if (!link.idle) return
    link.ask({ kind: 'join', from: self(parts), set: file.state.set }, text => {
      const report = text === null ? null : readReport(text)
      if (report !== null) parts.survivors.note(link.address, report)
      if (!replication.isReplica()) return
      parts.seenAs ||= report?.seen ?? ''
      this.follower.learn(report?.set ?? null)
      if (this.governs || !sameAddress(link.address, replication.link)) return
      // We are new, and were configured with the address of a primary that has been replaced since. That
      // server knows the leader, so we turn there.
      if (report?.leader && parts.shard === null && this.follower.mayJoin(report.set))
        parts.replication.follow(report.leader.host, report.leader.port)
      this.asynchronous ||= report?.asynchronous ?? link.failure?.startsWith('-ERR') === true
      parts.changed()
    })
  }

  /** More of the log may be ours to confirm. */
  progressed(): void {
    const { leader } = this.leadership
    const { term } = this.follower
    const { durability, replication } = this.parts
    if (leader !== null) leader.advance()
    else if (term !== null) {
      const hasMore = durability.confirm(term) > this.acknowledged
      if (hasMore || replication.link.received - this.reported >= REPORT_BYTES) replication.link.acknowledge()
    }
  }

  mayConnect(): boolean {
    return !this.governs || this.expected !== undefined
  }

  /** The replication ID of the leader, or of the member whose data we copy as a candidate. */
  private get expected(): string | undefined {
    return this.leadership.election?.donor?.report.replid ?? this.follower.term?.replid
  }

  accepts(replid: string): boolean {
    const { file } = this.parts
    if (replid === this.expected) return true
    if (this.governs) return false
    if (file.state.intact) file.save({ intact: false })
    return true
  }

  confirmation(): string[] {
    const { file, durability, replication, server } = this.parts
    const { term } = this.follower
    this.acknowledged = term === null ? -1 : durability.confirm(term)
    this.reported = replication.link.received
    if (term === null) return []
    const received = ['RECEIVED', String(this.reported)]
    if (this.acknowledged < 0) return received
    const waiting = server.confirmation.commit.waiting > 0 ? '1' : '0'
    const position = [term.epoch, this.acknowledged, durability.level].map(String)
    return [...received, 'QUORUM', file.state.id, ...position, waiting]
  }

  roleChanged(): void {
    const { follower, leadership, parts } = this
    const { replication, server } = parts
    const { link } = replication
    if (replication.isReplica()) {
      if (!leadership.election?.pullsFrom(link)) leadership.withdraw()
      follower.pointedAt(link)
      if (!this.mayConnect() && !server.loading) this.join(link)
    }
    parts.changed()
  }

  dataReplaced(): void {
    this.acknowledged = -1
    this.parts.durability.replaced()
    // Replies of this turn still show the old data.
    this.parts.server.reply.spill()
    this.parts.server.confirmation.commit.forget()
  }

  maySucceed(peer: ReplicaPeer): boolean {
    const contacts = this.leadership.leader?.contacts.values() ?? []
    return !this.governs || [...contacts].some(contact => contact.peer === peer)
  }

  transferLeadership(successor: Address): void {
    this.leadership.transferLeadership(successor)
  }

  stand(): void {
    this.leadership.stand(true)
  }
}
