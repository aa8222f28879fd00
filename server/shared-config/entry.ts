/** The last change of a user, a directive or a script, in the forms in which it is stored and sent. */

import { listOf, matching, oneOf, record, type Schema, text } from '../../shared/replication/schema.ts'
import { stamp } from '../catalog/stamp.ts'
import type { Topic as AnyTopic } from '../catalog/stamped-map.ts'

export { keyOf, topicOf } from '../catalog/stamped-map.ts'

export const SHARED_KINDS = ['setting', 'user', 'script'] as const
export type SharedKind = (typeof SHARED_KINDS)[number]

export type Topic = AnyTopic<SharedKind>

export interface Fact extends Topic {
  /** A directive as CONFIG GET shows it; a user's rules as JSON, '' if it is deleted; a script's source. */
  readonly value: string
}

export interface Entry extends Fact {
  readonly stamp: string
  /** A digest of what the configuration files said when they were overruled. */
  readonly basis: string
}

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

export const entries: Schema = listOf(
  record({
    kind: oneOf(SHARED_KINDS),
    name: text,
    value: text,
    stamp,
    basis: matching(/^([0-9a-f]{12})?$/),
  }),
)
