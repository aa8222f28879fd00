/** The metrics of users and settings that the servers of a deployment must agree on. */
import { gauge, type InfoField, metricOnly, rows } from '../../shared/info/field.ts'
import type { Topic } from '../shared-config/entry.ts'
import type { Subject } from './subject.ts'

export const SHARING: readonly InfoField<Subject>[] = [
  metricOnly(
    s => s.context.node.sharing !== null,
    gauge('holdfast_shared_config', '1 if changes of users and settings reach all servers.'),
  ),
  rows<Subject, Topic | null>({
    read: s => {
      const found = s.context.node.drift.differences()
      return found.length === 0 ? [null] : found
    },
    // A name may be any bytes, and two names must not become one label.
    labels: topic => ({ kind: topic?.kind ?? '', name: encodeURI(topic?.name ?? '') }),
    metrics: [
      gauge(
        'holdfast_config_differs',
        "1 for each user or setting that is not as on this server's primary; 0 if there is none.",
        topic => Number(topic !== null),
      ),
    ],
  }),
]
