/* The row about proxies. */
import { series } from '../panels.ts'
import { by, of, rate } from '../selectors.ts'

const panels = [
  series({
    title: 'Clients of the proxies',
    description: 'Open connections, and those that wait for a primary. They wait only while one is missing.',
    unit: 'short',
    queries: [
      [of('holdfast_proxy_clients'), '{{instance}} open'],
      [of('holdfast_proxy_waiting_clients'), '{{instance}} waiting'],
    ],
  }),
  series({
    title: 'Requests through the proxies',
    description:
      'All requests, and those in flight at a failover: answered from the log, or sent again. ' +
      'In a cluster, shards send requests back while slots move.',
    unit: 'ops',
    queries: [
      [rate('holdfast_proxy_requests_total'), '{{instance}} all'],
      [rate('holdfast_proxy_recovered_replies_total'), '{{instance}} recovered'],
      [rate('holdfast_proxy_resent_requests_total'), '{{instance}} sent again'],
      [rate('holdfast_proxy_redirects_total'), '{{instance}} redirects'],
    ],
  }),
  series({
    title: 'Connections that a proxy closed',
    description: 'By reason. Applications notice these, and may not know whether their last requests ran.',
    unit: 'ops',
    queries: [
      [
        `sum ${by('reason')} (${rate('holdfast_proxy_closed_total', 'reason!="client"')})`,
        '{{job}} {{reason}}',
      ],
    ],
  }),
  series({
    title: 'Sentinels or nodes of each proxy',
    description:
      'The sentinels, or the nodes of its cluster, that answer it. With none it cannot follow a failover.',
    unit: 'short',
    queries: [[of('holdfast_proxy_sentinels_connected'), '{{instance}}']],
  }),
]

export const proxies = { title: 'Proxies', panels }
