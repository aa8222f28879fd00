/** The conditions of a server whose deployment is one of two sites. Each speaks of its whole site. */
import type { Row } from './condition-row.ts'

export const OF_SITES = {
  'site-stopped': {
    severity: 'critical',
    cause: 'This site has stopped',
    remedy: 'If it was detached, see "holdfast site status". Otherwise run "holdfast site rejoin".',
    unready: true,
    alert: 'HoldfastSiteStopped',
  },
  'site-switching': {
    severity: 'critical',
    cause: 'The sites are changing their roles',
    remedy: 'It ends by itself when most servers of the next active site run. See "holdfast site status".',
    writes: 'delayed',
    advisory: true,
    alert: 'HoldfastSiteSwitchStuck',
  },
  'site-waiting': {
    severity: 'critical',
    cause: 'This site waits for word from the other',
    remedy:
      'Start the other site. If it is gone or was not promoted, run "holdfast site promote --force" here.',
    writes: 'refused',
    advisory: true,
    alert: 'HoldfastSiteWaiting',
  },
  'active-site-silent': {
    severity: 'critical',
    cause: 'The active site has no primary, or is cut off',
    remedy: 'If that site is gone, "holdfast site promote" says what taking over would lose.',
    writes: 'delayed',
    advisory: true,
    alert: 'HoldfastActiveSiteSilent',
  },
  'standby-behind': {
    severity: 'warning',
    cause: 'The standby is behind',
    remedy:
      'A forced promotion would lose the writes that it lacks. "holdfast site status" shows its servers.',
    advisory: true,
    alert: 'HoldfastStandbyBehind',
  },
} as const satisfies Record<string, Row>
