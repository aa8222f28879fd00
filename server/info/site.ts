/** The fields of INFO replication that a server in one of two sites has. */
import { field, gauge, type InfoField, information } from '../../shared/info/field.ts'
import { jsonOf } from '../../shared/replication/schema.ts'
import { nameOf } from '../peers/address.ts'
import type { SiteStatus } from '../site/status.ts'
import type { Subject } from './subject.ts'

const FIELDS: readonly InfoField<SiteStatus>[] = [
  field('site_role', s => s.role),
  information('holdfast_site_info', "This server's role among two sites, and the active one.", s => ({
    site_role: s.role,
    active_site: s.record.active.id,
  })),
  field(
    'site_epoch',
    s => s.record.epoch,
    gauge('holdfast_site_epoch', 'Rises when the active site changes.'),
  ),
  field('site_record', s => jsonOf(s.record)),
  field('site_primary', s => (s.primary === null ? '' : nameOf(s.primary))),
  field('site_has_data', s => s.rank[0] > 0),
  field('site_data_rank', s => s.rank.join('.')),
  field(
    'site_following',
    s => s.following,
    gauge('holdfast_site_following', 'Voters of the standby that take the stream.'),
  ),
  field(
    'site_lag_bytes',
    s => s.lag.bytes,
    gauge('holdfast_site_lag_bytes', 'How much of the log a majority of the standby lacks.'),
  ),
  field(
    'site_lag_seconds',
    s => s.lag.ms / 1000,
    gauge('holdfast_site_lag_seconds', 'The age of the oldest byte that a majority of the standby lacks.'),
  ),
  field('site_snapshot_keys', s => s.preparedKeys),
  field('site_last_write_at', s => s.lastWriteAt),
  field('site_lost_writes', s => s.lost),
  field('site_doubt', s => s.doubt),
  field('site_trouble', s => s.trouble ?? ''),
]

function statusOf({ context }: Subject): SiteStatus[] {
  const status = context.node.pairing.site?.status()
  return status ? [status] : []
}

export const SITE: InfoField<Subject> = {
  tell(subject, lines) {
    for (const status of statusOf(subject)) for (const each of FIELDS) each.tell(status, lines)
  },
  families: FIELDS.flatMap(({ families }) => families).map(family => ({
    ...family,
    samples: subject => statusOf(subject).flatMap(status => [...family.samples(status)]),
  })),
}
