/** The search indexes of a file or a backup, which are defined again by the commands that made them. */
import type { Entry } from '../../../server/engine/metadata/format.ts'
import { SearchError } from '../../../server/search/error.ts'
import { partsOf } from '../../../server/search/stored.ts'
import { readable } from '../../../shared/bytes/text.ts'
import type { Wire } from '../connect/wire.ts'
import { sentence } from '../failure.ts'
import { warn } from '../output.ts'

export interface StoredIndex {
  readonly name: string
  /** FT.CREATE, and then each FT.ALTER and FT.ALIASADD. */
  readonly requests: readonly (readonly string[])[]
}

export function indexesIn(metadata: readonly Entry[]): StoredIndex[] {
  const readableOf = (kind: string) => metadata.filter(each => each.kind === kind && each.version === 1)
  const aliases = Map.groupBy(readableOf('index-alias'), ({ value }) => value)
  return readableOf('index').flatMap(({ name, value }) => {
    try {
      const [created, ...added] = partsOf(value)
      const requests = [
        ['FT.CREATE', name, ...created!],
        ...added.map(fields => ['FT.ALTER', name, 'SCHEMA', 'ADD', ...fields]),
        ...(aliases.get(name) ?? []).map(alias => ['FT.ALIASADD', alias.name, name]),
      ]
      return [{ name, requests }]
    } catch (error) {
      if (!(error instanceof SearchError)) throw error
      warn(`Leaving out the index ${readable(name)}, whose definition is malformed.`)
      return []
    }
  })
}

/**
 * Returns how many were created. An index that the target has stays as it is. This comes before the keys,
 * which an index with SKIPINITIALSCAN would otherwise leave out; a refusal does not stop those.
 * @param wires to each shard that has just been flushed: the others hear of that later, and would then drop
 * an index that only they have been given
 */
export async function restoreIndexes(
  wires: readonly Wire[],
  indexes: readonly StoredIndex[],
): Promise<number> {
  const created = new Set<string>()
  for (const wire of wires) await define(wire, indexes, created)
  return created.size
}

async function define(wire: Wire, indexes: readonly StoredIndex[], created: Set<string>): Promise<void> {
  if (indexes.length > 0) await wire.ask('SELECT', '0')
  for (const { name, requests } of indexes) {
    for (const [at, words] of requests.entries()) {
      const error = await wire.errorOf(...words.map(word => Buffer.from(word, 'latin1')))
      const why = error?.split(', with args')[0]
      if (why !== undefined && !why.includes('Index already exists'))
        warn(sentence(`${wire.where} refused ${words[0]} for the index ${readable(name)}: ${why}`))
      if (at > 0) continue
      if (error !== null) break
      created.add(name)
    }
  }
}
