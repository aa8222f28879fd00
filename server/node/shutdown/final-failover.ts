/**
 * `shutdown-on-sigterm failover`: before a primary ends, a replica takes over, so that clients wait only
 * milliseconds and no write is lost. (Valkey 9 has this option for cluster mode only.)
 *
 * This server asks a sentinel that watches it for a coordinated failover: the sentinel has it hand over and
 * then close its clients, which ask the sentinels and connect to the new primary. Redis's sentinels have no
 * such failover. For them, this server pauses writes until the replicas have everything and sends SENTINEL
 * FAILOVER; as soon as the sentinel names another primary, this server follows it and closes its clients. If
 * no sentinel is known, the server hands over by itself, like FAILOVER. If no replica takes over within
 * shutdown-timeout, the process ends as without the option.
 *
 * What clients see meanwhile is the business of server/replication/wind-down.ts.
 *
 * `shutdown-successor host:port` names the replica that the sentinels should promote, if they can.
 */
import type { Network } from '../../../shared/ports/network.ts'
import { type KnownSentinel, sentinelLogins } from '../../replication/known-sentinels.ts'
import type { ReplicaPeer } from '../../replication/replica-peer.ts'
import type { Replication } from '../../replication/replication.ts'
import type { ShutdownStep } from '../../scheduler/shutdown-step.ts'
import { type Task, waitFor } from '../../scheduler/task.ts'
import type { Turns } from '../../scheduler/turns.ts'
import type { HandOver } from '../disk-relief.ts'
import type { Listeners } from '../ports.ts'
import { type Answer, SentinelError, SentinelLink } from './sentinel-link.ts'
import { PAUSE_MARGIN_MS } from './wait-for-replicas.ts'

/** Redis's sentinels announce a new primary only some time after they name it, so they are asked. */
const ASK_FOR_PRIMARY_MS = 2
const ASK_AGAIN_MS = 500
/** How long to wait for one sentinel's failover before asking the next. */
const ONE_SENTINEL_MS = 6000

export function finalFailover(
  replication: Replication,
  turns: Turns,
  listeners: Listeners,
  network: Network,
  sentinels: () => KnownSentinel[],
): ShutdownStep {
  const { server } = replication
  const { dismissals } = replication.wiring.engine.waiting
  return function* ({ failover }, abandoned) {
    // It may have been the primary a moment ago.
    if (failover && replication.isReplica()) {
      yield* waitFor(resume => listeners.drainRelays(resume))
      yield* turns.until(() => dismissals.size === 0)
    }
    if (!failover || replication.isReplica() || onlineReplicas(replication).length === 0) return true
    const startedAt = turns.nowMs()
    server.logger.notice('Handing over to a replica before shutting down.')
    const attempt = new Attempt(replication, turns, network, {
      abandoned,
      timeoutMs: server.store.number('shutdown-timeout') * 1000,
      successors: [server.store.text('shutdown-successor')],
      takesAny: true,
    })
    const known = sentinels()
    yield* known.length === 0 ? attempt.alone() : attempt.withAny(known)
    yield* turns.scriptEnded()
    if (replication.isReplica()) {
      replication.windDown.leave()
      const { host, port } = replication.link
      server.logger.notice(`Handed over to ${host}:${port} in ${Math.round(turns.nowMs() - startedAt)} ms.`)
      // A sentinel that does not know of the failover yet would send clients here, where they would get
      // READONLY errors.
      yield* waitFor(resume => listeners.closeAfterRelaying(resume))
      // The dismissed clients get their last replies.
      yield* turns.until(() => dismissals.size === 0)
      turns.begin()
    } else {
      if (!replication.failover.running) replication.windDown.end()
      server.logger.warning('Nobody took over before the timeout.')
    }
    // The pause lasts until the process ends, unless the process goes on or has become a replica.
    if (abandoned() || replication.isReplica()) server.pauses.end('shutdown')
    return true
  }
}

/**
 * The same without a shutdown. Among replicas that are all fit, the sentinels choose. Otherwise they may not:
 * a replica whose disk is as slow as ours would hand back.
 */
export function handOverBySentinels(
  replication: Replication,
  turns: Turns,
  network: Network,
  sentinels: () => KnownSentinel[],
): HandOver {
  const { server } = replication
  const abandoned = (): boolean => server.shuttingDown
  return (replicas, timeoutMs) => {
    const takesAny = replicas.length === onlineReplicas(replication).length
    const successors = takesAny ? [] : replicas.map(({ ip, port }) => `${ip}:${port}`)
    const terms = { abandoned, timeoutMs, successors, takesAny, staysUp: true }
    return sentinels().length === 0
      ? null
      : new Attempt(replication, turns, network, terms).withAny(sentinels())
  }
}

function onlineReplicas({ primary }: Replication): ReplicaPeer[] {
  return [...primary.peers].filter(peer => peer.isCurrent)
}

interface Terms {
  readonly abandoned: () => boolean
  readonly timeoutMs: number
  /** Each as `host:port`. */
  readonly successors: readonly string[]
  /** Whether another replica will do if the sentinels refuse these. */
  readonly takesAny: boolean
  /** The server would take writes again, which a late failover that it has no part in would lose. */
  readonly staysUp?: boolean
}

/** Different ways to make a replica take over. Each ends when one has, or when it is too late. */
class Attempt {
  private readonly replication: Replication
  private readonly turns: Turns
  private readonly network: Network
  private readonly abandoned: () => boolean
  private readonly staysUp: boolean
  /** By `Turns.nowMs`. */
  private readonly deadline: number
  private readonly takesAny: boolean
  /** If any replica will do, none after a failover to one of them was begun. */
  private successors: readonly string[]

  constructor(replication: Replication, turns: Turns, network: Network, terms: Terms) {
    this.replication = replication
    this.turns = turns
    this.network = network
    this.abandoned = terms.abandoned
    this.staysUp = terms.staysUp ?? false
    this.deadline = turns.nowMs() + terms.timeoutMs
    this.takesAny = terms.takesAny
    this.successors = terms.successors
  }

  private get isOver(): boolean {
    return this.abandoned() || this.replication.isReplica() || this.turns.nowMs() >= this.deadline
  }

  /** At least 1, because 0 would mean no timeout. */
  private get leftMs(): number {
    return Math.max(1, Math.round(this.deadline - this.turns.nowMs()))
  }

  /** Waits until `holds`, but not beyond `latest` or the end of the attempt. */
  private until(holds: () => boolean, latest = this.deadline): Task {
    return this.turns.until(() => this.isOver || holds(), Math.min(latest, this.deadline))
  }

  /** Like FAILOVER, hands over to the first replica that is ready. */
  *alone(): Task {
    const { failover, windDown } = this.replication
    const timeout = this.leftMs
    this.turns.begin()
    if (!failover.running) failover.begin(null, timeout, false)
    windDown.begin(timeout)
    yield* this.turns.until(() => !failover.running, this.deadline)
  }

  /**
   * Asks the sentinels in turn, and again while they find no replica although one is online: they may not
   * have reached a replica yet that has just started, or that has a new address.
   */
  *withAny(sentinels: readonly KnownSentinel[]): Task {
    for (;;) {
      const failures: (string | null)[] = []
      for (const sentinel of sentinels) if (!this.isOver) failures.push(yield* this.with(sentinel))
      const early = failures.some(why => why?.startsWith('NOGOODSLAVE'))
      if (!early || this.isOver || onlineReplicas(this.replication).length === 0) return
      yield* this.turns.sleep(ASK_AGAIN_MS)
    }
  }

  /** Returns null, or why the sentinel does not fail over. */
  private *with({ host, port, masterName }: KnownSentinel): Task<string | null> {
    const { logger, store } = this.replication.server
    const link = new SentinelLink(this.network, this.turns.timers, host, port)
    try {
      yield* link.logIn(sentinelLogins(store))
      if (store.text('deployment-id') !== '') yield* this.checkWatched(link, masterName)
      const answer = yield* this.askForFailover(link, masterName)
      if (!(answer instanceof SentinelError) || answer.message.startsWith('INPROG')) yield* this.takenOver()
      else if (this.staysUp || answer.message.startsWith('NOGOODSLAVE')) throw answer
      else yield* this.replacedBy(link, masterName)
      return null
    } catch (error) {
      if (!(error instanceof SentinelError)) throw error
      logger.warning(`Sentinel ${host}:${port} does not take us over: ${error.message}`)
      return error.message
    } finally {
      link.close()
    }
  }

  /** A copy has heard the sentinels of its original in the log, and must not have that one fail over. */
  private *checkWatched(link: SentinelLink, masterName: string): Task {
    const fields = yield* link.ask('SENTINEL', 'MASTER', masterName)
    // One of our own may only be late, so it is asked again.
    if (Array.isArray(fields) && !fields.includes(this.replication.server.runId))
      throw new SentinelError('NOGOODSLAVE It watches another primary')
  }

  /** Asks for a failover to a successor; if that is not possible, to any replica, where that will do. */
  private *askForFailover(link: SentinelLink, masterName: string): Task<Answer> {
    const ask = (...words: string[]) => link.ask('SENTINEL', 'FAILOVER', masterName, ...words)
    let answer: Answer = new SentinelError('NOGOODSLAVE No successor is online')
    for (const { ip, port } of onlineReplicas(this.replication)) {
      if (this.successors.includes(`${ip}:${port}`)) answer = yield* ask('TO', ip, String(port))
      if (answer !== 'OK') continue
      if (this.takesAny) this.successors = []
      return answer
    }
    const isRefused = answer instanceof SentinelError && answer.message.startsWith('NOGOODSLAVE')
    return isRefused && !this.takesAny ? answer : yield* ask('COORDINATED')
  }

  /** Waits for the sentinel to make this server hand over; the sentinel also closes the clients. */
  private *takenOver(): Task {
    const { pauses } = this.replication.server
    const patience = this.turns.nowMs() + ONE_SENTINEL_MS
    yield* this.until(() => false, patience)
    yield* this.turns.until(() => pauses.until === 0, patience)
  }

  /** The sentinel promotes a replica without asking this server, which has to prepare for it. */
  private *replacedBy(link: SentinelLink, masterName: string): Task {
    const { replication, turns } = this
    turns.begin()
    replication.server.pauses.begin('shutdown', this.leftMs + PAUSE_MARGIN_MS, false)
    replication.windDown.begin(this.leftMs)
    yield* this.until(() => !replication.windDown.awaitsConsumers)
    yield* turns.scriptEnded()
    yield* this.caughtUp()
    const current = yield* link.ask('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', masterName)
    const answer = yield* link.ask('SENTINEL', 'FAILOVER', masterName)
    if (answer instanceof SentinelError && !answer.message.startsWith('INPROG')) throw answer
    const patience = turns.nowMs() + ONE_SENTINEL_MS
    while (!this.isOver && turns.nowMs() < patience) {
      const named = yield* link.ask('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', masterName)
      if (Array.isArray(named) && String(named) !== String(current)) {
        yield* turns.scriptEnded()
        // Does not wait for the sentinel's reply: its connection may be stuck behind a PUBLISH that the pause
        // delays.
        if (!replication.isReplica()) replication.follow(String(named[0]), Number(named[1]))
        return
      }
      yield* turns.sleep(ASK_FOR_PRIMARY_MS)
    }
  }

  /**
   * Waits until all replicas have everything. After half of the time, one replica that has everything is
   * enough.
   */
  private *caughtUp(): Task {
    const { replication } = this
    const target = replication.server.replicationLog.end
    const isCurrent = (peer: ReplicaPeer): boolean => peer.ackOffset >= target
    const all = (): boolean => onlineReplicas(replication).every(isCurrent)
    replication.primary.requestAcks()
    yield* this.until(all, this.deadline - this.leftMs / 2)
    yield* this.until(() => all() || onlineReplicas(replication).some(isCurrent))
  }
}
