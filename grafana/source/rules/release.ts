/* Alerts about a release on Kubernetes, by what its manager finds. The label `text` has the remedy. */
import type { Alert, Group } from './rule.ts'

const managers = (range: string): string =>
  `group by (namespace, job) (last_over_time(holdfast_release_findings[${range}]))`
const GONE = 'The manager has been gone for 5 minutes. holdfast status names the remedy.'

export const release: Group<Alert> = {
  name: 'holdfast-release',
  rules: [
    {
      name: 'HoldfastReleaseBroken',
      of: 'holdfast_release_finding{level="critical"}',
      when: '== 1',
      for: '0m',
      severity: 'critical',
      component: 'availability',
      summary: '{{ $labels.job }}: {{ $labels.text }}',
      description: 'Clients may not get in, or a pod that is replaced may not start.',
    },
    {
      name: 'HoldfastReleaseBlocked',
      of: 'holdfast_release_finding{level="warning"}',
      when: '== 1',
      or: `label_replace(${managers('1h')}\nunless ${managers('5m')}, "text", "${GONE}", "", "")`,
      for: '0m',
      severity: 'warning',
      component: 'availability',
      summary: '{{ $labels.job }}: {{ $labels.text }}',
      description: 'The release serves, but is not as its values say.',
    },
  ],
}
