/** The search indexes of a file or a backup, which are defined again by the commands that made them. */
import type { Entry } from '../../../server/engine/metadata/format.ts'
import { SearchError } from '../../../server/search/error.ts'
import { partsOf, pathOf, type SearchKind } from '../../../server/search/stored.ts'
import { readable } from '../../../shared/bytes/text.ts'
import { type Session, textOf } from '../../core/connect/session.ts'
import { sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Scope } from '../../core/files/key-filter.ts'
import { warn } from '../../core/output/output.ts'
import { whyNotIndex } from '../check/indexes.ts'
import type { Destination } from './destination.ts'
import type { RestoreFlags } from './flags.ts'

export interface StoredIndex {
  readonly name: string
  /** FT.CREATE, and then each FT.ALTER, FT.ALIASADD and FT.SYNUPDATE. For a dictionary, FT.DICTADD. */
  readonly requests: readonly (readonly string[])[]
}

const WORDS_PER_REQUEST = 1000

/** The requests that add the words of this kind, by index or dictionary. */
function additions(metadata: readonly Entry[], kind: SearchKind): Map<string, string[][]> {
  const paths = metadata
    .filter(each => each.kind === kind && each.version === 1)
    .map(({ name }) => pathOf(kind, name))
    .filter(path => path !== null)
  const requests: string[][] = []
  for (const list of Map.groupBy(paths, path => JSON.stringify(path.slice(0, -1))).values()) {
    const names = list[0]!.slice(0, -1)
    const head =
      kind === 'index-synonym' ? ['FT.SYNUPDATE', ...names, 'SKIPINITIALSCAN'] : ['FT.DICTADD', ...names]
    while (list.length > 0)
      requests.push([...head, ...list.splice(0, WORDS_PER_REQUEST).map(path => path.at(-1)!)])
  }
  return Map.groupBy(requests, ([, name]) => name!)
}

export function indexesIn(metadata: readonly Entry[]): StoredIndex[] {
  const readableOf = (kind: string) => metadata.filter(each => each.kind === kind && each.version === 1)
  const aliases = Map.groupBy(readableOf('index-alias'), ({ value }) => value)
  const synonyms = additions(metadata, 'index-synonym')
  const indexes = readableOf('index').flatMap(({ name, value }) => {
    try {
      const [created, ...added] = partsOf(value)
      const requests = [
        ['FT.CREATE', name, ...awaitingQuery(created!)],
        ...added.map(fields => ['FT.ALTER', name, 'SCHEMA', 'ADD', ...fields]),
        ...(aliases.get(name) ?? []).map(alias => ['FT.ALIASADD', alias.name, name]),
        ...(synonyms.get(name) ?? []),
      ]
      return [{ name, requests }]
    } catch (error) {
      if (!(error instanceof SearchError)) throw error
      return []
    }
  })
  return [
    ...indexes,
    ...Array.from(additions(metadata, 'dictionary-word'), ([name, requests]) => ({ name, requests })),
  ]
}

/**
 * Indexes come with the whole of database 0. With a part of it, those that the target lacks are named.
 * @throws Mistake if the target would refuse one
 */
export async function chooseIndexes(
  metadata: readonly Entry[],
  { dbs }: Scope,
  destination: Destination,
  { match, onlyDb = 0, skipUnsupported }: RestoreFlags,
): Promise<StoredIndex[]> {
  if (onlyDb !== 0 || dbs?.includes(0) === false) return []
  const { session } = destination
  const indexes = indexesIn(metadata)
  const defined = metadata.filter(({ kind }) => kind === 'index')
  if (defined.length === 0) return match === undefined ? indexes : []
  const listed = await session.call('FT._LIST')
  const present = 'items' in listed ? listed.items.map(textOf) : []
  const lacked = defined.filter(({ name }) => !present.includes(name))
  if (match !== undefined) {
    const names = lacked.map(({ name }) => readable(name)).join(', ')
    if (lacked.length > 0) warn(`--match restores no search indexes, and the target lacks these: ${names}.`)
    return []
  }
  const refused = new Set<string>()
  for (const { name, value } of lacked) {
    const creation = indexes.find(each => each.name === name)?.requests[0]
    const why = await whyRefused(destination, name, value, creation)
    if (why === null) continue
    if (!skipUnsupported) throw new Mistake(`${why} --skip-unsupported restores the rest.`)
    warn(`${why} It is left out.`)
    refused.add(name)
  }
  return indexes.filter(({ name, requests }) => requests[0]![0] !== 'FT.CREATE' || !refused.has(name))
}

/** A sentence, or null. A transaction that is discarded shows whether the command is known and allowed. */
async function whyRefused(
  { before, session }: Destination,
  name: string,
  stored: string,
  creation: readonly string[] | undefined,
): Promise<string | null> {
  if (creation === undefined) return `The definition of the index ${readable(name)} cannot be read.`
  await session.ask('MULTI')
  const error = await session.errorOf(...creation.map(word => Buffer.from(word, 'latin1')))
  await session.ask('DISCARD')
  if (error !== null && /^NOPERM|unknown command/.test(error))
    return sentence(
      `${session.where} cannot take the index ${readable(name)}: ${error.split(', with args')[0]}`,
    )
  return before.isOurs ? whyNotIndex(name, stored) : null
}

/**
 * Returns how many were created, and adds to `refusals`. An index that the target has stays as it is. This
 * comes before the keys, which an index with SKIPINITIALSCAN would otherwise leave out; a refusal does not
 * stop those.
 * @param sessions to each shard that was just flushed: the others hear of that later, and would then drop
 * an index that only they have been given
 */
export async function restoreIndexes(
  sessions: readonly Session[],
  indexes: readonly StoredIndex[],
  refusals: Set<string>,
): Promise<number> {
  const created = new Set<string>()
  for (const session of sessions) {
    if (indexes.length > 0) await session.call('SELECT', '0')
    for (const { name, requests } of indexes) {
      for (const words of requests) {
        const error = await session.errorOf(...words.map(word => Buffer.from(word, 'latin1')))
        const what = words[0] === 'FT.DICTADD' ? 'dictionary' : 'index'
        const why = error?.split(', with args')[0]
        if (why !== undefined && !why.includes('Index already exists'))
          refusals.add(
            sentence(`${session.where} refused ${words[0]} for the ${what} ${readable(name)}: ${why}`),
          )
        if (words[0] !== 'FT.CREATE') continue
        if (error !== null) break
        created.add(name)
      }
    }
  }
  return created.size
}

/** Those of `indexes` that `others` lack, or define differently. A flush would leave dictionaries too. */
export function indexesBeyond(
  indexes: readonly StoredIndex[],
  others: readonly StoredIndex[],
): StoredIndex[] {
  const textOfAll = ({ requests }: StoredIndex): string => JSON.stringify(requests.map(String).sort())
  const known = new Set(others.map(textOfAll))
  return indexes.filter(each => each.requests[0]![0] === 'FT.CREATE' && !known.has(textOfAll(each)))
}

/** Their documents stay. */
export async function dropIndexes(session: Session, indexes: readonly StoredIndex[]): Promise<void> {
  if (indexes.length > 0) await session.call('SELECT', '0')
  for (const { name } of indexes) {
    const error = await session.errorOf('FT.DROPINDEX', Buffer.from(name, 'latin1'))
    if (error !== null)
      throw new Mistake(sentence(`${session.where} keeps the index ${readable(name)}: ${error}`))
  }
}

/** A temporary index must not expire with its documents before applications have come to the copy. */
function awaitingQuery(words: readonly string[]): readonly string[] {
  // Fields may have the name of the option, and prefixes that of the schema.
  const schema = words.findLastIndex(word => /^SCHEMA$/i.test(word))
  return words.some((word, at) => at < schema && /^TEMPORARY$/i.test(word))
    ? ['IDLE_FROM', 'QUERY', ...words]
    : words
}
