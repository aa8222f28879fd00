/**
 * The entries that stand for a search index which Redis has saved (server/rdb/search/index-definitions.ts).
 */
import type { RedisIndex } from '../../rdb/search/index-definitions.ts'
import type { Entry } from './format.ts'

/** In version 1 of both kinds; server/search/stored.ts describes it. */
export function entriesOfIndex({ name, words, aliases }: RedisIndex): Entry[] {
  return [
    { kind: 'index', name, version: 1, value: JSON.stringify([words]) },
    ...aliases.map(alias => ({ kind: 'index-alias', name: alias, version: 1, value: name })),
  ]
}
