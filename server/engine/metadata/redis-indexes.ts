/** The entries that stand for the search indexes and dictionaries which Redis has saved. */
import type { LeftOutOptions } from '../../rdb/read/left-out.ts'
import type { Entry } from './format.ts'
import type { Kind } from './kinds.ts'

/** Options for a reader of RDB. The entries have version 1, which server/search/stored.ts describes. */
export function searchEntries(
  take: (entry: Entry) => void,
): Pick<LeftOutOptions, 'onIndex' | 'onDictionary'> {
  const add = (kind: Kind, name: string, value = ''): void => take({ kind, name, version: 1, value })
  return {
    onIndex({ name, words, aliases, synonyms }) {
      add('index', name, JSON.stringify([words]))
      for (const alias of aliases) add('index-alias', alias, name)
      for (const synonym of synonyms) add('index-synonym', JSON.stringify([name, ...synonym]))
    },
    onDictionary({ name, words }) {
      for (const word of words) add('dictionary-word', JSON.stringify([name, word]))
    },
  }
}
