/* The row about a standby in a second site. The servers of both sites have these series. */
import { series } from '../panels.ts'
import { by, of } from '../selectors.ts'

const isPrimary = `on (namespace, job, instance) ${of('redis_instance_info', 'role="master"')}`

/**
 * The primary measures these. Another server counts its own silence as lag, from its start if it has heard
 * nothing, so their best view is shown only for a site without a primary.
 */
const best = (how: string, metric: string): [string, string][] => [
  [`max ${by()} (${of(metric)} and ${isPrimary})\nor ${how} ${by()} (${of(metric)})`, '{{job}}'],
]

const panels = [
  series({
    title: 'Lag of the standby site',
    description:
      'The age of the oldest write that most of its voters lack. A forced promotion may lose that much.',
    unit: 's',
    queries: best('min', 'holdfast_site_lag_seconds'),
  }),
  series({
    title: 'Log that the standby lacks',
    description: 'Beyond site-backlog-size it needs a full sync.',
    unit: 'bytes',
    queries: best('max', 'holdfast_site_lag_bytes'),
  }),
  series({
    title: 'Voters of the standby that follow',
    description: 'A switch of sites needs most of them.',
    unit: 'short',
    queries: best('max', 'holdfast_site_following'),
  }),
  series({
    title: 'Roles of the sites',
    description: 'The number of servers in each role.',
    unit: 'short',
    queries: [[`sum ${by('site_role')} (${of('holdfast_site_info')})`, '{{job}} {{site_role}}']],
  }),
]

export const sites = { title: 'Second site', panels }
