/** How this server becomes the leader, by an election or with a new sync set, and how it stops being one. */
import { assert } from '../../shared/bytes/assert.ts'
import type { Address } from '../peers/address.ts'
import { Election } from './election.ts'
import type { Follower } from './follower.ts'
import { Leader } from './leader.ts'
import { type Parts, self } from './parts.ts'
import { governs, type SyncSet } from './sync-set.ts'

/** How long a replica that was told to take over keeps trying, ms. */
const CANDIDACY_MS = 5000
/** For how long the members of the last generation are contacted, ms. */
const INVITED_MS = 600_000

export class Leadership {
  leader: Leader | null = null
  election: Election | null = null
  /** While this server becomes the leader, its other fields do not fit together. */
  takingOver = false
  /** Of the last QUORUM ACCEPT-LOSS, Unix ms; 0: none since the start. */
  lossAcceptedAt = 0
  /** The last replication ID that had an epoch. */
  private usedReplid = ''
  /** When a replica gives up its candidacy, and when a primary may stand by itself; monotonic ms. */
  private candidacyEnds = 0
  private quietUntil = 0
  private readonly parts: Parts
  private readonly follower: Follower

  constructor(parts: Parts, follower: Follower) {
    this.parts = parts
    this.follower = follower
  }

  /** Goes on with what it is doing. A primary that has a sync set and does not lead stands for election. */
  tick(): void {
    const { election, follower, leader, parts } = this
    const { file, replication, server } = parts
    if (leader !== null) {
      if (replication.history.id === leader.term.replid) leader.tick()
      else this.withdraw()
    } else if (election !== null) {
      const copies = replication.linkUp() || replication.link.phase === 'transfer'
      if (!replication.isReplica() || (election.donor !== null && copies))
        this.candidacyEnds = parts.now() + CANDIDACY_MS
      if (parts.now() < this.candidacyEnds) return election.tick()
      server.logger.warning(`Quorum: not elected, this server stays a replica: ${election.obstacle}.`)
      this.withdraw()
    } else if (governs(file.state.set) && !replication.isReplica()) {
      if (follower.backs === '' && parts.now() >= this.quietUntil) this.stand(false)
    }
  }

  /** `ordered`: see `Election`. Its epoch will be later than `after`. */
  stand(ordered: boolean, after = 0): void {
    const { parts } = this
    this.candidacyEnds = parts.now() + CANDIDACY_MS
    if (this.leader !== null || this.election?.ordered || this.election?.isCandidate) return
    this.withdraw()
    // A sentinel sends CONFIG REWRITE together with its order.
    parts.server.store.put('replicaof', [])
    this.election = new Election(
      parts,
      this.follower,
      { ordered, after },
      {
        won: epoch => this.lead({ ...parts.file.state.set!, epoch, leader: parts.file.state.id }),
        found: leader => parts.replication.follow(leader.host, leader.port),
      },
    )
    parts.changed()
    this.election?.tick()
  }

  /** Founds a sync set, which gets its members when enough replicas have caught up. */
  found(): void {
    const { set } = this.parts.file.state
    this.lead(this.newSet(set, set === null ? 1 : set.generation + (set.founding ? 0 : 1), true))
  }

  /** QUORUM ACCEPT-LOSS: goes on with this server's data, at first alone. The `rival` ends too. */
  acceptLoss(rival: SyncSet | null): void {
    const { callers, file, server } = this.parts
    const { set } = file.state
    for (const ended of [set, rival])
      for (const member of ended?.members ?? []) callers.add(member, ended, INVITED_MS)
    // A server without a set of its own continues that of the members that call it.
    const last = governs(set) ? set : (callers.list().findLast(caller => governs(caller.set))?.set ?? set)
    const generation = Math.max(last?.generation ?? 0, rival?.generation ?? 0) + 1
    server.logger.warning(
      `Quorum: going on with the data of this server, in generation ${generation}. Writes that it lacks ` +
        'are lost.',
    )
    this.lossAcceptedAt = server.keyspace.state.now
    server.confirmation.commit.giveUp()
    this.lead({ ...this.newSet(last, generation, false), absorbed: rival?.origin ?? last?.absorbed })
  }

  /** Resigns, and asks that member to stand for election. */
  transferLeadership(successor: Address): void {
    const { parts } = this
    this.quietUntil = parts.now() + CANDIDACY_MS
    this.withdraw()
    const request = { kind: 'take-over', from: self(parts), set: parts.file.state.set! } as const
    parts.links.to(successor).ask(request, () => {})
  }

  /** Ends our leadership or candidacy. Replies that wait may still leave if we are elected again. */
  withdraw(): void {
    const { election, leader, parts } = this
    const { link } = parts.replication
    this.leader = null
    this.election = null
    leader?.end()
    election?.end()
    if (election !== null && parts.replication.isReplica()) {
      parts.server.store.put('replicaof', [link.host, String(link.port)])
    }
    if (leader !== null || election !== null) parts.changed()
  }

  private newSet(last: SyncSet | null, generation: number, founding: boolean): SyncSet {
    const { parts } = this
    const { set } = parts.file.state
    const { random, settings, store } = parts.server
    const me = self(parts)
    const id = random.hex(40)
    return {
      id,
      origin: last?.origin ?? id,
      generation,
      founders: last?.founders,
      absorbed: last?.absorbed,
      epoch: 1,
      leader: me.id,
      version: 1,
      mode: governs(set) ? set.mode : settings.quorumWrites,
      founding,
      ending: false,
      leaseMs: store.number('quorum-lease'),
      members: [me],
      shard: founding ? undefined : last?.shard,
    }
  }

  private lead(inherited: SyncSet): void {
    const { follower, parts } = this
    const { replication, server } = parts
    const set = { ...inherited, shard: inherited.shard && parts.shard?.succeed(inherited.shard) }
    this.election?.end()
    this.election = null
    this.takingOver = true
    follower.release()
    if (replication.isReplica()) replication.promote()
    else if (!set.founding || !replication.backlogActive()) replication.branch(this.usedReplid)
    // Without a backlog, the first replica's full sync would begin a new history, and so change the
    // replication ID that names this epoch. So the history begins here.
    if (!replication.backlogActive()) server.replicationLog.beginHistory()
    server.replicationLog.mode({ backlog: true })
    server.confirmation.commit.stalledMs = 0
    this.usedReplid = replication.history.id
    follower.adopt(set, set.epoch)
    assert(parts.file.state.epoch === set.epoch, 'a leader has promised no later epoch')
    this.leader = new Leader(parts, epoch => {
      this.withdraw()
      if (governs(parts.file.state.set)) this.stand(false, epoch)
    })
    this.takingOver = false
    replication.failover.cancel('This server was elected again')
    if (!set.founding) server.logger.notice(`Quorum: elected as the leader of epoch ${set.epoch}.`)
    this.leader.sendHeartbeats(true)
    this.leader.tick()
    replication.wake()
  }
}
