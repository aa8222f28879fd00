/** The form of `SiteState` in the state file; greetings have parts of it. */
import type { Schema } from '../../shared/replication/schema.ts'
import { count, id, listOf, oneOf, optional, port, record, word } from '../../shared/replication/schema.ts'
import { SITE_ROLES, siteRecord } from '../../shared/replication/sites.ts'

export const rank: Schema = record({ 0: count, 1: count, 2: count })
export const bid: Schema = record({
  record: siteRecord,
  members: listOf(record({ id, host: word, port })),
  rank,
})

export const siteState: Schema = record({
  role: oneOf(SITE_ROLES),
  record: siteRecord,
  bid: optional(bid),
  rank,
  left: listOf(id),
  lost: optional(value => typeof value === 'string'),
})
