/**
 * Quorum writes as a whole (docs/internals/quorum.md): this server's state, and what it means for requests.
 * Without a sync set and with `quorum-writes no` it has no timer and no part in any request.
 */
import { latin1Bytes } from '../../shared/bytes/text.ts'
import { flagBit } from '../../shared/command/entry.ts'
import type { Files } from '../../shared/ports/files.ts'
import { HELLO_CHANNEL, ROLE_CHANGED } from '../../shared/replication/hello.ts'
import type { Replication } from '../replication/replication.ts'
import { QuorumAdmission } from './admission.ts'
import { Callers } from './callers.ts'
import { DisplacedData } from './displaced-data.ts'
import { Durability } from './durability.ts'
import { Follower } from './follower.ts'
import { foundingObstacle } from './founding.ts'
import type { Leader } from './leader.ts'
import { Leadership } from './leadership.ts'
import { MemberLinks } from './member-links.ts'
import type { Parts } from './parts.ts'
import { RefusedReplicas } from './refused-replicas.ts'
import { Remedy } from './remedy.ts'
import { Retention } from './retention.ts'
import { Rivals } from './rivals.ts'
import { ServerCount } from './server-count.ts'
import type { Shard } from './shard.ts'
import { StateFile } from './state-file.ts'
import { type QuorumState, type QuorumStatus, statusOf } from './status.ts'
import { QuorumStream } from './stream.ts'
import { Survivors } from './survivors.ts'
import { governs, type SyncSet } from './sync-set.ts'
import { troubleOf } from './trouble.ts'

interface QuorumWorld {
  readonly files: Files
  readonly bootId: string
  /** Runs `work` in a turn in `ms`. */
  after(ms: number, work: () => void): void
}

const UNCONFIRMED = 'the members have not confirmed the last writes'
const TICKS_PER_LEASE = 8
const TICK_MAX_MS = 250

export class Quorum {
  readonly parts: Parts
  readonly admission: QuorumAdmission
  readonly follower: Follower
  readonly leadership: Leadership
  readonly stream: QuorumStream
  readonly rivals: Rivals
  readonly displaced: DisplacedData
  readonly refused: RefusedReplicas
  state: QuorumState = 'off'
  private readonly remedy: Remedy
  private started = false
  private ticking = false

  constructor(replication: Replication, world: QuorumWorld) {
    const { history, server, wiring } = replication
    const file = new StateFile(server, world.files)
    const now = (): number => wiring.monotonicMs()
    this.parts = {
      server,
      replication,
      file,
      durability: new Durability(server, history, file, world.bootId),
      links: new MemberLinks(wiring, link => this.leader?.lost(link)),
      callers: new Callers(now),
      retention: new Retention(server),
      survivors: new Survivors(now),
      serverCount: new ServerCount(server, now),
      shard: null,
      seenAs: '',
      now,
      after: (ms, work) => world.after(ms, () => server.outsideScript(work)),
      changed: () => this.refresh(),
    }
    this.refused = new RefusedReplicas(this.parts)
    this.follower = new Follower(this.parts, () => this.leadership.withdraw())
    this.leadership = new Leadership(this.parts, this.follower)
    this.stream = new QuorumStream(this.parts, this.follower, this.leadership)
    this.rivals = new Rivals(this.parts, this.follower)
    this.displaced = new DisplacedData(this.parts, world.files)
    this.remedy = new Remedy(this.parts)
    this.admission = new QuorumAdmission(this.parts, {
      leaseUntil: () => this.leader?.leaseUntil ?? 0,
      cause: () => troubleOf(this) ?? UNCONFIRMED,
      isJoining: () => this.isJoining || file.state.rival !== undefined,
      tellCommit: () => this.leader?.tellAll(),
      trouble: () => this.remedy.explain(this) ?? UNCONFIRMED,
    })
    wiring.consensus = this.stream
    wiring.engine.propagation.onGrown.push(() => this.state !== 'off' && this.work())
  }

  get leader(): Leader | null {
    return this.leadership.leader
  }

  get set(): SyncSet | null {
    return this.parts.file.state.set
  }

  get governs(): boolean {
    return governs(this.set)
  }

  /** Whether requests and replies depend on a quorum. */
  get enforced(): boolean {
    return this.state !== 'off' && this.state !== 'pending'
  }

  /** It looks at every connection of a leader, so it is not for the way of a request. */
  status(): QuorumStatus {
    return statusOf(this)
  }

  /** Whether writes have stopped, as far as this server can tell. */
  get isStopped(): boolean {
    const { state } = this
    if (this.rivals.other !== null) return true
    if (this.parts.server.loading || state === 'off' || state === 'pending' || state === 'leader')
      return false
    return state !== 'follower' || this.follower.leader === null
  }

  /** Whether this replica may have the uncommitted writes of a sync set that has not taken it in yet. */
  private get isJoining(): boolean {
    return this.state === 'pending' && !this.stream.asynchronous && this.follower.mayJoin(null)
  }

  // Start and end -------------------------------------------------------------------------------------------

  /** In cluster mode, before `load`. */
  joinShard(shard: Shard): void {
    this.parts.shard = shard
    this.admission.flags |= flagBit.admin
  }

  /**
   * Reads the state file, before the data; returns null, or why the server must not start.
   * @throws FileError
   */
  load(): string | null {
    const { file, server } = this.parts
    const configured = server.settings.quorumWrites
    const failure = file.load()
    const directive = file.state.configured === configured ? file.state.directive : configured
    file.state = { ...file.state, configured, directive }
    if (directive !== configured) server.store.put('quorum-writes', [directive])
    this.follower.restore()
    this.refresh()
    return failure
  }

  /** The data is loaded; from the RDB file if `isSnapshot`. */
  start(isSnapshot: boolean): void {
    const { serverCount, durability, replication, server } = this.parts
    this.started = true
    durability.restore(this.governs && !replication.isReplica(), isSnapshot)
    this.displaced.started(isSnapshot)
    if (this.state === 'forming') serverCount.begin()
    if (this.governs && !replication.isReplica()) server.replicationLog.mode({ backlog: true })
    this.refresh()
    if (this.state !== 'off') this.act()
  }

  /** Stores the value of `quorum-writes` after CONFIG SET, and acts on it. */
  directiveChanged(): void {
    const { file, replication, server } = this.parts
    file.save({ directive: server.settings.quorumWrites })
    if (!replication.isReplica()) this.stream.asynchronous = false
    this.refresh()
    this.leader?.reconfigure()
    this.foundIfDue()
  }

  /**
   * QUORUM LEAVE.
   * @throws FileError
   */
  leave(): void {
    this.follower.leave()
    this.parts.server.store.put('quorum-writes', ['no'])
    this.directiveChanged()
  }

  /**
   * This node of a cluster leaves its shard, and keeps the directive for the next one.
   * @throws FileError
   */
  leaveShard(): void {
    const { replication } = this.parts
    if (this.set === null) return
    const hasLed = this.leader !== null
    this.follower.leave()
    // It stays a primary, and what it logs from now on would look to its former members like more of their
    // epoch's stream. So it takes a new replication ID.
    if (hasLed && !replication.isReplica()) replication.branch(replication.history.id)
    this.refresh()
  }

  // State ---------------------------------------------------------------------------------------------------

  private currentState(): QuorumState {
    const { replication, server } = this.parts
    if (!this.governs) {
      if (server.settings.quorumWrites === 'no') return 'off'
      if (this.stream.asynchronous || replication.isReplica()) return 'pending'
      const lost = this.parts.callers.list().some(({ set }) => governs(set) && set.id !== this.set?.id)
      return lost ? 'outsider' : 'forming'
    }
    if (this.leader?.hasLease) return 'leader'
    if (this.leader?.hadLease) return 'isolated'
    if (this.leader !== null && this.set!.epoch === 1) return 'forming'
    return this.leadership.election !== null || !replication.isReplica() ? 'candidate' : 'follower'
  }

  /** Draws the consequences of any change. */
  refresh(): void {
    const { admission, parts } = this
    const { replication, server } = parts
    const { confirmation, pauses } = server
    if (this.leadership.takingOver) return
    this.rivals.review()
    const { set } = this
    if (set?.mode === 'no') this.leadership.withdraw()
    const before = this.state
    this.state = this.currentState()
    if (this.state !== 'forming' && this.state !== 'outsider') parts.serverCount.end()
    else if (before === 'pending' && this.leader === null) parts.serverCount.begin()
    this.displaced.review(this.state === 'off')
    const mode = governs(set) ? set.mode : server.settings.quorumWrites
    admission.byDefault = mode !== 'optional'
    confirmation.quorumSyncs = set?.mode === 'fsync'
    // A primary that has lost the lead expires a key, and logs that under its old replication ID. Another
    // member may have other bytes at that offset, and offsets could not be compared in an election. So its
    // log stands still.
    pauses.freeze(this.governs && this.leader === null && !replication.isReplica())
    if (this.enforced) confirmation.commit.begin(admission)
    else confirmation.commit.end()
    if (!this.governs) parts.retention.end()
    parts.shard?.changed()
    admission.turn()
    confirmation.commit.release()
    const { gates } = replication.wiring
    const check = this.enforced || this.isJoining ? admission : null
    if (this.state === before && (this.state === 'off' || gates.quorum === check)) return
    confirmation.onProgress = this.state === 'off' ? null : () => this.stream.progressed()
    gates.quorum = check
    gates.refresh()
    replication.wake()
    if (this.state !== before) this.tell(before)
    this.keepTicking()
  }

  private tell(before: QuorumState): void {
    const { logger, pubsub, loading } = this.parts.server
    if (loading) return
    const trouble = troubleOf(this)
    const text = `Quorum: state ${this.state}${trouble === null ? '' : `: ${trouble}`}.`
    if (before === 'leader' && this.state === 'isolated') logger.warning(text)
    else logger.notice(text)
    pubsub.publish(latin1Bytes(HELLO_CHANNEL), latin1Bytes(ROLE_CHANGED))
  }

  // Time ----------------------------------------------------------------------------------------------------

  private get leaseMs(): number {
    const { set } = this
    return governs(set) ? set.leaseMs : this.parts.server.store.number('quorum-lease')
  }

  private keepTicking(): void {
    if (this.ticking || !this.started || (this.state === 'off' && this.parts.links.size === 0)) return
    const ms = Math.min(TICK_MAX_MS, this.leaseMs / TICKS_PER_LEASE)
    this.ticking = true
    this.parts.after(ms, () => {
      this.ticking = false
      this.parts.links.tick(this.parts.now(), 2 * this.leaseMs)
      if (this.parts.file.failure !== null) this.parts.file.save()
      this.refresh()
      this.leader?.watchProgress()
      if (this.enforced || this.isJoining) this.admission.tick(ms)
      this.remedy.tick(this, ms)
      if (this.state !== 'off') this.act()
      this.keepTicking()
    })
  }

  private act(): void {
    const { leadership } = this
    this.keepTicking()
    if (this.parts.replication.isReplica() && leadership.election === null) this.stream.tick()
    else leadership.tick()
    if (this.state === 'outsider') this.stream.askCallers()
    this.rivals.tick()
    this.foundIfDue()
    this.work()
  }

  private foundIfDue(): void {
    const { replication, server } = this.parts
    const wanted = (this.state === 'pending' || this.state === 'forming') && !replication.isReplica()
    if (!wanted || this.leader !== null) return
    if (foundingObstacle(this.parts, server.settings.quorumWrites) !== null) return
    this.stream.asynchronous = false
    this.leadership.found()
  }

  /** At the end of a turn in which the log has grown, or after `Replication.wake`. */
  private work(): void {
    const { durability, server } = this.parts
    if (server.busy !== null) return
    const term = this.leader?.term ?? this.follower.term
    if (term !== null) durability.settle(term)
    server.confirmation.commit.settle()
    this.stream.progressed()
    const { election } = this.leadership
    if (election?.donor) election.decide()
  }
}
