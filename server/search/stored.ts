/**
 * How definitions are stored in the metadata. An index is the arguments that made it, as a JSON array of
 * arrays of strings with one character per byte: first those of FT.CREATE after the name, then those of each
 * FT.ALTER after SCHEMA ADD. So the stored form lasts as long as the commands do. An alias is its index's
 * name.
 */
import { KINDS } from '../engine/metadata/kinds.ts'
import type { Server } from '../engine/server.ts'
import { SearchError } from './error.ts'

export type Parts = readonly (readonly string[])[]

export function storedForm(parts: Parts): string {
  return JSON.stringify(parts)
}

/** @throws SearchError */
export function partsOf(stored: string): Parts {
  const isPart = (part: unknown): boolean =>
    Array.isArray(part) && part.every(word => typeof word === 'string')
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
export function store(
  server: Server,
  kind: 'index' | 'index-alias',
  name: string,
  value: string | null,
): void {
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
