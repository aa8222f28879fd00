/** The fields of INFO replication that a server with a `deployment-id` or a journal has. */
import { field, gauge, type InfoField, metricOnly } from '../../shared/info/field.ts'
import { jsonOf } from '../../shared/replication/schema.ts'
import type { Subject } from './subject.ts'

export const DEPLOYMENT: readonly InfoField<Subject>[] = [
  field('deployment_id', s => s.context.node.deployment.id || null),
  field('deployment_state', s => s.context.node.deployment.state),
  field('deployment_cache', s => (s.server.store.bool('cache-mode') ? 1 : null)),
  metricOnly(
    s => s.server.store.bool('cache-mode'),
    gauge('holdfast_cache_mode', '1 on a server of a cache.'),
  ),
  field('deployment_member_id', ({ context: { node } }) =>
    node.deployment.id ? node.quorum.memberId : null,
  ),
  field('deployment_min_replicas', ({ context, server }) =>
    context.node.deployment.id ? server.settings.minReplicasToWrite || null : null,
  ),
  field('deployment_password', s => (s.server.host.users.passwordNeeded ? 1 : null)),
  field('deployment_plain_links', ({ context, server: { store } }) => {
    const value = store.text('encrypt-links')
    return context.node.deployment.id && value !== 'yes' && !store.bool('tls-replication') ? value : null
  }),
  field('journal_digest', s => s.server.journal?.kept.journal.digest ?? null),
  field('journal_webhook', s => s.server.journal?.kept.webhookState ?? null),
  field('deployment_record', s => {
    const { record } = s.context.node.deployment
    return record && jsonOf(record)
  }),
]
