/**
 * How definitions are stored in the metadata. An index is the arguments that made it, as a JSON array of
 * arrays of strings with one character per byte: first those of FT.CREATE after the name, then those of each
 * FT.ALTER after SCHEMA ADD. So the stored form lasts as long as the commands do. An alias is its index's
 * name.
 *
 * Each word of a group of synonyms or of a dictionary is an entry named by the JSON array
 * `[index, group, word]` or `[dictionary, word]`. So what two shards add at the same time is all kept.
 * Its value is empty, or a synonym's `Reach`.
 */
import { KINDS } from '../engine/metadata/kinds.ts'
import type { Server } from '../engine/server.ts'
import { SearchError } from './error.ts'

export const SEARCH_KINDS = ['index', 'index-alias', 'index-synonym', 'dictionary-word'] as const
export type SearchKind = (typeof SEARCH_KINDS)[number]

/**
 * The documents for which a synonym holds: all; those written after it; or the latter only on the primary,
 * because a replica gets a transaction's entries after its keys, and would leave those out.
 */
export type Reach = '' | 'later' | 'later-on-primary'

export type Parts = readonly (readonly string[])[]

export function storedForm(parts: Parts): string {
  return JSON.stringify(parts)
}

function isPart(part: unknown): part is string[] {
  return Array.isArray(part) && part.every(word => typeof word === 'string')
}

/** What the name of a word's entry consists of; null if it is malformed. */
export function pathOf(kind: SearchKind, name: string): string[] | null {
  try {
    const path: unknown = JSON.parse(name)
    return isPart(path) && path.length === (kind === 'index-synonym' ? 3 : 2) ? path : null
  } catch {
    return null
  }
}

/** @throws SearchError */
export function partsOf(stored: string): Parts {
  try {
    const parts: unknown = JSON.parse(stored)
    if (Array.isArray(parts) && parts.length > 0 && parts.every(isPart)) return parts
  } catch {}
  throw new SearchError('ERR The stored definition is malformed')
}

/** Whether the running command comes from a log, our primary's or a file: it has succeeded elsewhere. */
export function isReplayed({ keyspace, loading }: Server): boolean {
  return loading || keyspace.state.applying
}

/**
 * Sets an entry, or deletes it for null. A primary logs the change. Redis logs the commands instead, and
 * whoever replays those makes the change for itself.
 * @throws SearchError
 */
export function store(server: Server, kind: SearchKind, name: string, value: string | null): void {
  const { metadata } = server
  if (isReplayed(server)) {
    const { version } = KINDS[kind]
    metadata.apply([
      value === null ? { does: 'DEL', kind, name } : { does: 'SET', kind, name, version, value },
    ])
  } else if (server.keyspace.state.isReplica) {
    throw new SearchError('READONLY The indexes of a replica are those of its primary')
  } else if (value === null) metadata.delete(kind, name)
  else {
    const error = metadata.set(kind, name, value)
    if (error !== null) throw new SearchError(error)
  }
}
