/** INFO health, and the metrics that follow from the server's conditions. */
import { SERVER_CODES } from '../../shared/health/own-conditions.ts'
import { field, gauge, type InfoField, metricOnly } from '../../shared/info/field.ts'
import { healthFields } from '../../shared/info/health.ts'
import type { Subject } from './subject.ts'

/** A replica refuses writes by its role, which is no condition. */
function refusesWrites({ checkup, context }: Subject): boolean {
  if (checkup.role === 'slave') return context.engine.writesRefused() !== null
  return checkup.findings.some(({ refusal }) => refusal)
}

export const HEALTH: readonly InfoField<Subject>[] = [
  ...healthFields<Subject>(SERVER_CODES),
  field('health_ready_to_lead', s => s.context.node.health.isReadyToLead(s.checkup)),
  field(
    'health_disk_wait_ms',
    s => Math.ceil(s.context.node.health.progress.diskPeakMs),
    gauge(
      'holdfast_disk_wait_seconds',
      'The longest that the append only file has waited for the disk in the last 10 to 20 seconds.',
      (ms: number) => ms / 1000,
    ),
  ),
  field('health_disk_checks', s => s.process.resources?.diskChecks ?? null),
  field('health_sentinel_hellos', s => s.context.pubsub.hellos),
  field('verify_in_progress', s => s.context.node.verifier.loaded?.isRunning ?? false),
  field('verify_last_status', s => s.context.node.verifier.loaded?.status ?? 'none'),
  field(
    'verify_last_time',
    s => Math.floor((s.context.node.verifier.loaded?.endedAt ?? 0) / 1000),
    gauge(
      'holdfast_verify_last_timestamp_seconds',
      "When this server last led a comparison of the members' data; 0 if never.",
    ),
  ),
  metricOnly(
    refusesWrites,
    gauge('holdfast_writes_refused', '1 while a client that writes is answered with an error.'),
  ),
  metricOnly(
    s => s.server.pauses.until > 0,
    gauge('holdfast_writes_paused', '1 while CLIENT PAUSE or a failover makes writes wait.'),
  ),
]
