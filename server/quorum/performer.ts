/** Performs the actions of the core on the live server. */
import type { Server } from '../engine/server.ts'
import { PING } from '../replication/keepalives.ts'
import type { Replication } from '../replication/replication.ts'
import type { QuorumAdmission } from './admission.ts'
import type { Action, Ask, Event, QuorumState } from './core/events.ts'
import type { MemberState } from './core/member-state.ts'
import type { LostWrites } from './lost-writes.ts'
import type { MemberLinks } from './member-links.ts'
import { type Heartbeat, type Receipt, readReceipt, readReport } from './messages.ts'
import type { Shard } from './shard.ts'
import type { StateFile } from './state-file.ts'
import type { Retention } from './stream.ts'
import type { Survivors } from './survivors.ts'
import type { SyncSet } from './sync-set.ts'

interface Shell {
  readonly server: Server
  readonly replication: Replication
  readonly admission: QuorumAdmission
  readonly file: StateFile
  readonly links: MemberLinks
  readonly lostWrites: LostWrites
  readonly retention: Retention
  readonly shard: Shard | null
  readonly survivors: Survivors
  readonly ticker: { keepTicking(): void }
  readonly world: { outsideScript(work: () => void): void }
  after(ms: number, work: () => void): void
  handle(event: Event): void
  hearClock(answer: Receipt, sentAt: number): void
  recovered(lostSince: number): void
  refresh(state: QuorumState, set: SyncSet | null): void
  work(): void
}

export class Performer {
  /** By connection: what takes the answer to its request. */
  readonly askers = new Map<number, (answer: Receipt) => void>()
  isClosed = false
  /** The last replication ID that had an epoch. */
  private usedReplid = ''
  private readonly shell: Shell

  constructor(shell: Shell) {
    this.shell = shell
  }

  perform(action: Action): void {
    const { replication, server } = this.shell
    const { commit } = server.confirmation
    switch (action.type) {
      case 'commit':
        commit.advance(action.offset)
        return this.shell.shard?.committed()
      case 'ask':
        return this.ask(action)
      case 'answer':
        this.askers.get(action.connection)?.({
          ...action.answer,
          clockMs: this.shell.server.parts.clock.wallMs(),
        })
        return void this.askers.delete(action.connection)
      case 'save':
        return this.save(action.state)
      case 'next':
        return this.shell.handle(action.event)
      case 'after':
        return this.handleLater(action.ms, action.event)
      case 'log':
        return server.logger[action.level](action.text)
      case 'changed':
        return this.shell.refresh(action.state, action.set)
      case 'setDirective':
        return void server.store.put('quorum-writes', [action.mode])
      case 'setReplicaof': {
        const { host, port } = replication.link
        if (!action.listed) server.store.put('replicaof', [])
        else if (replication.isReplica()) server.store.put('replicaof', [host, String(port)])
        return
      }
      case 'follow':
        return replication.follow(action.address.host, action.address.port)
      case 'cutStream':
        return replication.link.suspend()
      case 'vouch':
        // Data that was loaded without a replication ID begins a history of its own, which others can copy.
        replication.history.known = true
        if (action.replid !== null) replication.history.continueFrom(action.replid, server.replicationLog.end)
        return
      case 'promote':
        return this.promote(action.set)
      case 'elected':
        return replication.failover.cancel('This server was elected again')
      case 'recovered':
        return this.shell.recovered(action.lostSince)
      case 'deposed':
        return this.shell.shard?.deposed(action.shard)
      case 'appendEntry':
        server.replicationLog.append(PING, 0, PING.length)
        commit.changes?.addAll()
        return replication.wake()
      case 'retain':
        return this.shell.retention.keepFrom(action.offset)
      case 'takeOffsets':
        return this.takeOffsets(action.beat)
      default:
        commit[action.type]()
    }
  }

  private save(state: MemberState): void {
    if (this.isClosed) return
    this.shell.file.write(state, failure =>
      this.shell.world.outsideScript(() => {
        this.shell.handle({ type: 'saved', failure })
        if (failure !== null) this.shell.ticker.keepTicking()
        this.shell.work()
      }),
    )
  }

  private handleLater(ms: number, event: Event): void {
    this.shell.after(ms, () => this.shell.handle(event))
  }

  private ask(ask: Ask): void {
    const { link, purpose, request } = ask
    const connection = this.shell.links.to(link.address)
    connection.ask(request, text => {
      const { failure } = connection
      if (purpose === 'lease') {
        const receipt = text === null ? null : readReceipt(text)
        if (receipt !== null) this.shell.hearClock(receipt, ask.sentAt)
        return this.shell.handle({ type: 'receipt', ask, failure, receipt })
      }
      const report = text === null ? null : readReport(text)
      if (report !== null && purpose === 'election') this.shell.hearClock(report, ask.sentAt)
      if (report !== null && report.id !== request.from.id) this.shell.survivors.note(link.address, report)
      this.shell.handle({ type: 'report', ask, failure, report })
    })
  }

  private promote({ shard: last }: SyncSet): void {
    const { replication, server } = this.shell
    const shard = last && this.shell.shard?.succeed(last)
    server.divergence.end()
    if (replication.isReplica()) replication.promote()
    else replication.branch(this.usedReplid)
    // Without a backlog, the first replica's full sync would begin a new history, and so change the
    // replication ID that names this epoch. So the history begins here.
    if (!replication.backlogActive()) server.replicationLog.beginHistory()
    server.replicationLog.mode({ backlog: true })
    this.shell.admission.elected()
    this.usedReplid = replication.history.id
    this.shell.handle({ type: 'promoted', shard })
  }

  private takeOffsets(beat: Heartbeat): void {
    const { commit } = this.shell.server.confirmation
    this.shell.lostWrites.hear(beat)
    if (this.shell.replication.history.id !== beat.replid) return
    this.shell.replication.wiring.failovers.heartbeat(beat.stalledMs)
    commit.advance(beat.commit)
    this.shell.replication.wiring.catchUp.hear(beat.end)
    this.shell.retention.keepFrom(beat.needed)
    commit.stalledMs = Math.min(commit.stalledMs, beat.stalledMs)
  }
}
