/* Alerts that are nothing but a row of the table of conditions, for those that no other metric shows. */
import { CONDITIONS, type Code } from '../../../shared/health/conditions.ts'
import type { Alert, Group } from './rule.ts'

function alertOf(code: Code, lasting: string, component: Alert['component']): Alert {
  const { alert, severity, cause, remedy } = CONDITIONS[code]
  return {
    name: alert!,
    of: `holdfast_condition{code="${code}"}`,
    when: '== 1',
    for: lasting,
    // A replica that has it is one that a majority or a failover lacks.
    severity: severity === 'by role' ? 'critical' : severity,
    component,
    summary: `${cause}: {{ $labels.instance }} of {{ $labels.job }}`,
    description: remedy,
  }
}

export const conditions: Group<Alert> = {
  name: 'holdfast-conditions',
  rules: [
    alertOf('disk-stalled', '1m', 'persistence'),
    alertOf('writes-stalled', '1m', 'availability'),
    alertOf('certificate-expiring', '5m', 'availability'),
    alertOf('certificate-expired', '0m', 'availability'),
  ],
}
