/** The last change of a user, a directive or a script, in the forms in which it is stored and sent. */

import { type Infer, listOf, matching, oneOf, record, text } from '../../shared/replication/schema.ts'
import { stamp } from '../catalog/stamp.ts'
import type { Topic as AnyTopic } from '../catalog/stamped-map.ts'

export { keyOf, topicOf } from '../catalog/stamped-map.ts'

export const SHARED_KINDS = ['setting', 'user', 'script'] as const
export type SharedKind = (typeof SHARED_KINDS)[number]

export type Topic = AnyTopic<SharedKind>

const fact = record({
  kind: oneOf(SHARED_KINDS),
  name: text,
  /** A directive as CONFIG GET shows it; a user's rules as JSON, '' if it is deleted; a script's source. */
  value: text,
})
export interface Fact extends Infer<typeof fact> {}

const entry = record({
  ...fact.fields,
  stamp,
  /** A digest of what the configuration files said when they were overruled. */
  basis: matching(/^([0-9a-f]{12})?$/),
})
export interface Entry extends Infer<typeof entry> {}
export const entries = listOf(entry)

/** The entry of SCRIPT FLUSH, which ends all scripts with lower stamps. */
export const FLUSH: Topic = { kind: 'script', name: 'flush' }

const STORED = /^([0-9a-f]{24}) ([0-9a-f]{12}|) /

/** The value in the metadata. */
export function formatEntry({ stamp, basis, value }: Entry): string {
  return `${stamp} ${basis} ${value}`
}

export function parseEntry({ kind, name }: Topic, stored = ''): Entry | null {
  const head = STORED.exec(stored)
  return head && { kind, name, stamp: head[1]!, basis: head[2]!, value: stored.slice(head[0].length) }
}
