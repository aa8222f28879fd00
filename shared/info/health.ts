/** INFO health and its metrics, for a server or a sentinel. shared/health/process.ts reads these lines. */
import { expiriesOf } from '../health/certificates.ts'
import { type Checkup, type Finding, ownSeverity, readinessOf } from '../health/checkup.ts'
import type { Code } from '../health/conditions.ts'
import type { Certificates, Resources } from '../ports/process.ts'
import { field, gauge, type InfoField, metricOnly, rows } from './field.ts'

interface Examined {
  readonly checkup: Checkup
  readonly process: {
    readonly certificates?: Certificates | null
    readonly resources?: Resources | undefined
  }
  readonly wallMs: number
}

const STATUSES = ['healthy', 'warning', 'critical']

function statusOf({ checkup }: Examined): string {
  return STATUSES[Math.max(0, ...checkup.findings.map(each => STATUSES.indexOf(ownSeverity(checkup, each))))]!
}

/** Clients split the value of such a line at these. */
const plain = (text: string): string => text.replaceAll(',', ';').replaceAll('=', ' ')

/** @param codes those that the process can report */
export function healthFields<Subject extends Examined>(codes: readonly Code[]): InfoField<Subject>[] {
  return [
    field(
      'health_status',
      statusOf,
      gauge(
        'holdfast_health_status',
        'The worst condition: 0 none, 1 a warning, 2 critical.',
        (status: string) => STATUSES.indexOf(status),
      ),
    ),
    rows<Subject, Finding & { severity: string }>({
      read: ({ checkup }) =>
        checkup.findings.map(each => ({ ...each, severity: ownSeverity(checkup, each) })),
      // Notes have lines of their own, so that nobody takes one for a warning.
      line: ({ code, severity, detail, sparesWrites }, index) =>
        `health_${severity === 'note' ? 'note' : 'condition'}${index}:` +
        `code=${code},severity=${severity},detail=${plain(detail)}` +
        (sparesWrites ? ',writes=ok' : ''),
      labels: ({ code }) => ({ code }),
      metrics: [],
    }),
    rows<Subject, { code: Code; holds: boolean }>({
      read: ({ checkup }) =>
        codes.map(code => ({ code, holds: checkup.findings.some(each => each.code === code) })),
      labels: ({ code }) => ({ code }),
      metrics: [gauge('holdfast_condition', '1 while the condition holds.', ({ holds }) => Number(holds))],
    }),
    field(
      'health_ready',
      (s: Subject) => readinessOf(s.checkup).ready,
      gauge('holdfast_ready', '1 while the process can do the work of its role, as /readyz says.'),
    ),
    metricOnly(
      (s: Subject) => s.process.resources?.cpu?.waiting ?? null,
      gauge(
        'holdfast_cpu_wait_ratio',
        'The share of the last 10 s that the main thread waited for a processor.',
      ),
    ),
    metricOnly(
      (s: Subject) => s.process.resources?.disk?.free ?? null,
      gauge('holdfast_disk_free_bytes', 'Free space on the disk of the working directory.'),
    ),
    metricOnly((s: Subject) => s.wallMs / 1000, gauge('holdfast_time_seconds', 'The clock of the process.')),
    metricOnly(
      (s: Subject) => expiriesOf(s.process.certificates)[0]?.at ?? null,
      gauge(
        'holdfast_certificate_expiry_timestamp_seconds',
        "When the first of its certificates, or its CA's, expires.",
        (ms: number) => ms / 1000,
      ),
    ),
  ]
}
