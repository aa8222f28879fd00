/**
 * What ends a stop of the writes, for the log and for NOREPLICAS: the remedy of its condition, with the
 * addresses that this server knows. A loss is to be accepted only when it is known.
 */
import { certificateFindings } from '../../shared/health/certificates.ts'
import { acceptingWith, OWN_CONDITIONS } from '../../shared/health/own-conditions.ts'
import { atSentinel, hostAndPort, RELOCATE } from '../../shared/replication/remedies.ts'
import type { Server } from '../engine/server.ts'
import { type KnownSentinel, watchSentinels } from '../replication/known-sentinels.ts'
import type { QuorumState, QuorumStatus } from './status.ts'
import { failedLink, troubleOf } from './trouble.ts'

interface Condition {
  readonly state: QuorumState
  readonly isStopped: boolean
  status(): QuorumStatus
}

/** Followers hear no leader in every failover, and every deployment begins with a primary that is forming. */
const PATIENCE_MS: Partial<Record<QuorumState, number>> = { follower: 10_000, forming: 30_000 }

export class Remedy {
  private readonly server: Server
  private readonly sentinels: () => KnownSentinel[]
  /** For how long writes have been stopped, ms. */
  private stoppedMs = 0
  /** The sentinel stays the same during a stop, so that the log does not repeat itself. */
  private sentinel: KnownSentinel | undefined
  private logged = ''
  /** Whether a certificate of this server had expired at the last tick of a stop. */
  private hasExpired = false

  constructor({ server, now }: { server: Server; now: () => number }) {
    this.server = server
    this.sentinels = watchSentinels(server.pubsub, now)
  }

  /** The trouble, and what to do about it. The log gets that once. */
  explain(condition: Condition): string | null {
    const status = condition.status()
    const trouble = troubleOf(status)
    const remedy = trouble === null || !condition.isStopped ? null : this.remedyOf(status, trouble)
    if (remedy === null) return trouble
    if (remedy !== this.logged)
      this.server.logger.warning(`Quorum: writes have stopped: ${trouble}. ${remedy}`)
    this.logged = remedy
    return `${trouble}. ${remedy}`
  }

  /** Logs a stop that has lasted, also if no request was refused. */
  tick(condition: Condition, elapsedMs: number): void {
    const { settings } = this.server
    this.stoppedMs = condition.isStopped ? this.stoppedMs + elapsedMs : 0
    if (this.stoppedMs === 0) this.logged = ''
    const certificates = condition.isStopped ? this.server.parts.world.process().certificates : null
    this.hasExpired = certificateFindings(certificates, this.server.keyspace.state.now).some(
      ({ code }) => code === 'certificate-expired',
    )
    const patience = Math.max(PATIENCE_MS[condition.state] ?? 0, settings.quorumTimeoutMillis)
    if (this.stoppedMs >= patience) this.explain(condition)
  }

  private remedyOf(status: QuorumStatus, trouble: string): string | null {
    const { memberAhead: ahead, self: me, shard, state } = status
    if (status.saveFailure !== null) return null
    const expired = OWN_CONDITIONS['certificate-expired']
    if (this.hasExpired || status.expiredAt !== null) {
      const at = this.hasExpired ? 'this server' : hostAndPort(status.expiredAt!.host, status.expiredAt!.port)
      return `${expired.cause} (${at}). ${expired.remedy}`
    }
    // That member runs, so nothing has to be given up.
    const refusal = failedLink(status)
    if (refusal !== '') return trouble.includes(refusal) ? null : `A member refuses this server${refusal}.`
    const listed = status.set?.members.find(({ id }) => id === me.id)
    const cli = `holdfast cli ${hostAndPort(me.host || listed?.host || '127.0.0.1', me.port)}`
    const acceptHere = `${cli} quorum accept-loss`
    const known = this.sentinels()
    this.sentinel = known.find(each => isSame(each, this.sentinel)) ?? known[0]
    const { sentinel } = this
    const obstacle = status.loading ? undefined : status.foundingObstacle?.kind
    if (state === 'forming' && obstacle === 'foreign')
      return `Upgrade or remove it, or run "${cli} config set quorum-writes no".`
    if (status.isHalted) {
      const there = ahead && `holdfast cli ${hostAndPort(ahead.host, ahead.port)} quorum accept-loss`
      const accept = shard?.givingUp ?? (sentinel && atSentinel('failover --accept-loss', sentinel))
      return acceptingWith(accept ?? there ?? acceptHere)
    }
    if (state === 'forming') return null
    const { remedy } = OWN_CONDITIONS['no-leader']
    const hasMoved = listed !== undefined && listed.port !== me.port
    // The bus finds the members again, or says what to do.
    if (hasMoved && shard !== null && state !== 'isolated') return null
    if (shard !== null || sentinel !== undefined) return remedy
    const moved = `If all servers have new addresses, run "holdfast ${RELOCATE} <a sentinel>".`
    if (hasMoved) return moved
    if (state === 'follower' && status.canElect)
      return `No sentinel calls an election; "${cli} replicaof no one" does.`
    if (ahead !== null)
      return `${remedy} ${hostAndPort(ahead.host, ahead.port)} has the latest data of those that answer.`
    return state === 'isolated' ? remedy : `${remedy} ${moved}`
  }
}

function isSame({ host, port }: KnownSentinel, other: KnownSentinel | undefined): boolean {
  return host === other?.host && port === other.port
}
