/* The row about proxies. They have a scrape job of their own, so only the namespace selects them. */
import { series } from '../panels.ts'

const of = (metric: string, more = '') => `holdfast_proxy_${metric}{namespace=~"$namespace"${more}}`
const rate = (metric: string, more = '') => `rate(${of(metric, more)}[$__rate_interval])`

const panels = [
  series({
    title: 'Clients of the proxies',
    description: 'Open connections, and those that wait for a primary. They wait only during a failover.',
    unit: 'short',
    queries: [
      [of('clients'), '{{instance}} open'],
      [of('waiting_clients'), '{{instance}} waiting'],
    ],
  }),
  series({
    title: 'Requests through the proxies',
    description: 'All requests, and those in flight at a failover: answered from the log, or sent again.',
    unit: 'ops',
    queries: [
      [rate('requests_total'), '{{instance}} all'],
      [rate('recovered_replies_total'), '{{instance}} recovered'],
      [rate('resent_requests_total'), '{{instance}} sent again'],
    ],
  }),
  series({
    title: 'Connections that a proxy closed',
    description: 'By reason. Applications notice these, and may not know whether their last requests ran.',
    unit: 'ops',
    queries: [[`sum by (job, reason) (${rate('closed_total', ',reason!="client"')})`, '{{job}} {{reason}}']],
  }),
  series({
    title: 'Sentinels of each proxy',
    description: 'How many it is connected to. With none it cannot follow a failover.',
    unit: 'short',
    queries: [[of('sentinels_connected'), '{{instance}}']],
  }),
]

export const proxies = { title: 'Proxies', panels }
