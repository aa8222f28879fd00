/**
 * The conditions of shared/health/conditions.ts that hold for this server. They are found when somebody asks.
 * What refuses writes is asked of the checks that a request passes, so errors and the verdict agree.
 */
import { printable } from '../../shared/bytes/printable.ts'
import { certificateFindings } from '../../shared/health/certificates.ts'
import { type Checkup, type Finding, isReadyToLead } from '../../shared/health/checkup.ts'
import { SERVER_CODES } from '../../shared/health/own-conditions.ts'
import { size } from '../../shared/health/words.ts'
import type { ClientLimit } from '../../shared/net/client-limit.ts'
import type { Certificates } from '../../shared/ports/process.ts'
import { hostAndPort } from '../../shared/replication/remedies.ts'
import { BY_REPAIR } from '../../shared/replication/verification.ts'
import { errors } from '../../shared/resp/errors.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { Deployment } from '../deployment/deployment.ts'
import type { Gates } from '../engine/admission/gates.ts'
import { confirmsWrites, publishedName } from '../quorum/status.ts'
import { conditionOf, troubleOf } from '../quorum/trouble.ts'
import type { Pairing } from '../site/pairing.ts'
import type { Verifier } from '../verify/verifier.ts'
import { evictableShare, Headroom } from './headroom.ts'
import { Progress } from './progress.ts'
import { Recovery, type RecoveryParts } from './recovery.ts'

/** A disk or a majority that takes this long is a condition. */
const STALLED_MS = 2000
/** So is a disk that takes this long again and again, while replies wait for it. */
const SLOW_MS = 500

type Findings = Generator<Finding, void>

interface Parts extends RecoveryParts {
  readonly deployment: Deployment
  readonly pairing: Pairing
  readonly gates: Gates
  readonly limit: ClientLimit
  readonly verifier: Verifier
  readonly cluster: Cluster | null
}

export class Health {
  readonly progress: Progress
  private readonly parts: Parts
  private readonly headroom: Headroom
  private readonly recovery: Recovery

  constructor(parts: Parts) {
    this.parts = parts
    this.headroom = new Headroom(parts)
    this.recovery = new Recovery(parts)
    this.progress = new Progress(parts.server, parts.persistence.aof)
  }

  tick(): void {
    this.recovery.review()
    this.headroom.tick()
    const { quorum, server } = this.parts
    this.progress.tick(quorum.enforced && server.authority.leads)
  }

  /** Without a leader, `no-leader` stands in the place of `not-intact`. */
  isReadyToLead(checkup: Checkup = this.checkup(null, 0, [])): boolean {
    return isReadyToLead(checkup) && !this.recovery.hasLostWrites
  }

  /** @param more findings of the parts above this one */
  checkup(certificates: Certificates | null | undefined, wallMs: number, more: Iterable<Finding>): Checkup {
    const { gates, replication, server } = this.parts
    const isReplica = replication.isReplica()
    this.recovery.review()
    const findings = [
      ...this.ofProcess(),
      ...certificateFindings(certificates, wallMs),
      ...this.ofDisk(),
      ...this.ofDamage(),
      ...(isReplica ? this.ofReplica() : this.ofPrimary()),
      ...this.ofDeployment(),
      ...(this.parts.pairing.site?.findings() ?? []),
      ...this.ofQuorum(),
      ...this.recovery.findings(),
      ...this.parts.verifier.findings(),
      ...this.headroom.findings(server.parts.world.process()),
      ...(server.journal?.kept.findings ?? []),
      ...more,
    ]
    const refusal = isReplica || findings.some(each => each.refusal) ? null : gates.writesRefused()
    if (refusal !== null) findings.push({ code: 'writes-refused', detail: refusal, refusal })
    // All replicas lose their link when the primary dies; replica-serve-stale-data says whether reads go on.
    const wasInSync =
      this.recovery.isOver &&
      replication.history.known &&
      (replication.linkUp() || replication.link.downSince !== 0)
    return {
      role: isReplica ? 'slave' : 'master',
      findings: findings.sort((a, b) => SERVER_CODES.indexOf(a.code) - SERVER_CODES.indexOf(b.code)),
      state: isReplica ? 'link with MASTER is up' : 'loaded',
      servesStale: server.settings.replicaServeStaleData && wasInSync,
    }
  }

  private *ofProcess(): Findings {
    const { cluster, limit, server } = this.parts
    const { maxclients } = server.settings
    if (server.shuttingDown) yield { code: 'shutting-down', detail: 'shutting down' }
    if (server.loading) yield { code: 'loading', detail: 'loading the dataset in memory' }
    if (server.pauses.all) yield { code: 'paused', detail: 'all commands are paused' }
    if (server.busy !== null) yield { code: 'busy', detail: 'requests get BUSY', refusal: server.busy }
    if (cluster?.topology.isUp === false) yield { code: 'cluster-down', detail: 'the cluster is down' }
    if (limit.isFull) yield { code: 'max-clients', detail: `all ${maxclients} of maxclients are in use` }
  }

  private *ofDisk(): Findings {
    const { persistence } = this.parts
    const { aof, saver } = persistence
    const { misconf } = aof
    const { diskLatencyMs, diskWaitMs } = this.progress
    if (misconf !== null) yield { code: 'aof-failed', detail: misconf, refusal: misconf }
    else if (!aof.rewriter.history.lastOk)
      yield { code: 'aof-failed', detail: 'its last rewrite failed', isMinor: true }
    if (!saver.lastOk) {
      const refusal = misconf === null ? persistence.diskError() : null
      yield {
        code: 'save-failed',
        detail: refusal ? 'writes get MISCONF' : 'its log has the reason',
        refusal,
        sparesWrites: refusal === null,
      }
    }
    if (diskWaitMs >= STALLED_MS)
      yield {
        code: 'disk-stalled',
        detail: `the append only file has waited ${seconds(diskWaitMs)} for the disk`,
      }
    else if (this.isDiskSlow())
      yield { code: 'disk-slow', detail: `a sync takes ${Math.round(diskLatencyMs)} ms` }
  }

  private *ofDamage(): Findings {
    const { authority, damage } = this.parts.server
    const { unrepaired, withholdsData } = damage
    if (withholdsData) {
      const detail = 'data commands get MASTERDOWN until a full sync'
      yield { code: 'data-withheld', detail, refusal: authority.refusal }
    }
    if (unrepaired.size === 0) return
    const files = Array.from(unrepaired, ([path, what]) => `${path}: ${what}`)
    yield { code: 'file-damaged', detail: printable(files.join('; ')) }
  }

  private isDiskSlow(): boolean {
    const { confirmation, settings } = this.parts.server
    const { diskDebtMs, diskLatencyMs } = this.progress
    const isAwaited = confirmation.quorumSyncs || settings.appendfsync === 'always'
    return isAwaited && diskLatencyMs >= SLOW_MS && diskDebtMs >= settings.diskStallTimeoutMillis / 2
  }

  private *ofPrimary(): Findings {
    const { cluster, gates, server } = this.parts
    const { pauses, settings } = server
    if (pauses.until > 0 && !pauses.all) yield { code: 'writes-paused', detail: 'writes are paused' }
    const full = server.memoryError()
    if (full !== null && evictableShare(server) === 0) {
      const detail =
        full === errors.oom ? `it is above its maxmemory of ${size(settings.maxmemoryBytes)}` : full
      yield { code: 'out-of-memory', detail, refusal: full }
    }
    const refusal = gates.checks.noReplicas()
    if (refusal !== null)
      yield {
        code: 'too-few-replicas',
        detail: 'it refuses writes because of min-replicas-to-write',
        refusal,
      }
    if (cluster === null) return
    const { importing, migrating, myself } = cluster.topology
    if (myself.slotCount === 0) yield { code: 'no-slots', detail: 'it has no slots, and follows no primary' }
    if (importing.size + migrating.size > 0)
      yield { code: 'open-slots', detail: `${migrating.size} migrating and ${importing.size} importing` }
  }

  private *ofReplica(): Findings {
    const { replication, server } = this.parts
    const { link } = replication
    const { command } = server.divergence
    if (link.payloadRefused) yield { code: 'sync-refused', detail: 'the last full sync failed' }
    if (command === BY_REPAIR) yield { code: 'replica-diverged', detail: 'a full sync is repairing it' }
    else if (!server.damage.withholdsData && command !== null)
      yield { code: 'replica-diverged', detail: `could not apply the command '${command}' of MASTER` }
    if (link.waitsForDisk)
      yield { code: 'link-down', detail: 'not following MASTER while the disk refuses writes' }
    else if (link.phase === 'transfer')
      yield { code: 'syncing', detail: 'MASTER <-> REPLICA sync in progress' }
    else if (link.phase !== 'connected') {
      const detail = server.settings.replicaServeStaleData ? 'link with MASTER is down' : errors.masterDown
      yield { code: 'link-down', detail }
    }
  }

  /** An empty node of a cluster has no slots, and an empty replica gets the record with the data. */
  private *ofDeployment(): Findings {
    const { cluster, deployment, gates, replication, server } = this.parts
    if (cluster !== null || server.loading || replication.isReplica()) return
    const { id, isRemoved, state } = deployment
    if (isRemoved)
      yield { code: 'removed', detail: `the record of ${id} omits it`, refusal: gates.writesRefused() }
    if (state !== 'unfounded' && state !== 'outsider') return
    const code = state === 'outsider' ? state : 'not-founded'
    yield { code, detail: `it has no record of ${id}`, refusal: gates.writesRefused() }
  }

  private *ofQuorum(): Findings {
    const { gates, quorum, replication } = this.parts
    if (quorum.state === 'off') return
    const status = quorum.status()
    const { state } = status
    const trouble = troubleOf(status)
    const refusal = gates.quorum?.writesRefused() ?? null
    if (state === 'pending' && quorum.admission.awaitsSet && replication.linkUp()) {
      // Without a leader no server answers reads, and a rolling update may be what brings one.
      yield { code: 'not-admitted', detail: trouble!, keepsClients: quorum.survivors.isLeaderless() }
    } else if (state === 'pending') yield { code: 'sync-set-pending', detail: trouble! }
    else if (state === 'isolated' && !quorum.isStopped && !status.loading)
      yield { code: 'writes-stalled', detail: 'it waits for members that work on a long command' }
    else if (state === 'leader') {
      const waitMs = this.progress.unconfirmedMs
      const missing = status.members.filter(each => !confirmsWrites(each))
      if ((refusal !== null && !this.parts.pairing.site?.hold) || waitMs >= STALLED_MS) {
        const detail = `a write has waited ${seconds(waitMs)} for a majority`
        yield { code: 'writes-stalled', detail, refusal }
      }
      if (missing.length > 0) {
        const detail = `${missing.length} of ${status.members.length} confirm no writes`
        yield {
          code: 'member-missing',
          detail,
          processes: missing.map(({ host, port }) => hostAndPort(host, port)),
        }
      }
      if (trouble !== null) yield { code: 'sync-set-trouble', detail: trouble }
    } else if (trouble !== null || !status.intact) {
      const why = trouble ?? 'it has not caught up with the leader'
      const detail = `quorum state ${publishedName(state)}: ${why}`
      yield { code: conditionOf(status), detail, refusal }
    }
  }
}

function seconds(ms: number): string {
  return `${Math.floor(ms / 1000)} s`
}
