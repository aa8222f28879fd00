/** What a server holds beside its keys: libraries of functions, and search indexes. */
import { readable } from '../../../shared/bytes/text.ts'
import { indexNamesIn } from '../../core/connect/info.ts'
import { errorIn, listIn, pairsIn, type Value } from '../../core/connect/values.ts'
import { sentence } from '../../core/errors/failure.ts'
import type { StoredIndex } from '../restore/indexes.ts'
import { wordsOfIndex } from './described-index.ts'
import type { Route } from './route.ts'
import { brief, isLacking, isLasting, type Side } from './side.ts'

/** The requests that make each, by its name. */
type Recipes = Map<string, StoredIndex['requests']>

/** Why a server does not list them. */
export class Unlisted {
  readonly why: string
  /** It lacks or forbids the command, and nothing says that it has any. */
  readonly isHarmless: boolean

  /** @param number how many its INFO counts */
  constructor(error: string, number: number | null = null, advice = '') {
    this.why = brief(error) + advice
    this.isHarmless = isLasting(error) && !number
  }
}

export const UNTOLD =
  'FT.INFO does not tell aliases, dictionaries, PHONETIC, TEMPORARY, EPSILON and often EF_RUNTIME. They, ' +
  'and synonyms where FT.SYNDUMP is refused, come only in a snapshot of replication and are not compared, ' +
  'so check them if the indexes use them.'

async function lacks(side: Side, command: string): Promise<boolean> {
  return isLacking(errorIn(await side.probe(0, command)) ?? '')
}

export async function librariesOf(side: Side, shard: number): Promise<Recipes | Unlisted> {
  const number = (await side.info(shard, 'memory')).libraries
  if (number === 0) return new Map()
  const reply = await side.probe(shard, 'FUNCTION', 'LIST', 'WITHCODE')
  const error = errorIn(reply)
  if (error !== null && !(number === null && isLacking(error) && (await lacks(side, 'FCALL'))))
    return new Unlisted(error, number)
  const libraries = listIn<Value>(reply).map(pairsIn)
  return new Map(
    libraries.map(each => [
      String(each.library_name),
      [['FUNCTION', 'LOAD', 'REPLACE', String(each.library_code)]],
    ]),
  )
}

/** FT._LIST is in `@admin`. INFO counts the indexes too, and that of Holdfast names them. */
async function indexNames(side: Side): Promise<string[] | Unlisted> {
  const reply = await side.probe(0, 'FT._LIST')
  const error = errorIn(reply)
  if (error === null) return listIn(reply)
  const info = await side.info(0, 'search')
  const number = info.indexes ?? (await side.info(0, 'modules')).indexes
  const names = indexNamesIn(info)
  if (names.length === number) return names
  if (number === null && isLacking(error) && (await lacks(side, 'FT.INFO'))) return []
  return new Unlisted(error, number, error.startsWith('NOPERM') ? '; give the user +FT._LIST' : '')
}

export async function indexesOf(side: Side): Promise<Recipes | Unlisted> {
  const names = await indexNames(side)
  if (names instanceof Unlisted) return names
  const indexes: Recipes = new Map()
  for (const name of names) {
    const info = await side.probe(0, 'FT.INFO', name)
    const synonyms = await side.probe(0, 'FT.SYNDUMP', name)
    if (errorIn(info) !== null) return new Unlisted(errorIn(info)!, names.length)
    const error = errorIn(synonyms)
    if (error !== null && !isLasting(error)) return new Unlisted(error)
    const updates = Object.entries(pairsIn(synonyms)).flatMap(([word, groups]) =>
      listIn(groups).map(group => ['FT.SYNUPDATE', name, group, word]),
    )
    indexes.set(name, [['FT.CREATE', name, ...wordsOfIndex(info)], ...updates.sort()])
  }
  return indexes
}

export class Definitions {
  libraries: Recipes = new Map()
  indexes: Recipes = new Map()
  /** What could not be read or made at the last try, in sentences. */
  faults: string[] = []
  /** What a side never lists, in sentences. */
  readonly warnings: Set<string> = new Set()
  private readonly unread = new Set<'functions' | 'indexes'>()
  /** How both sides described an index when it was made: servers differ in the defaults that they show. */
  private readonly made = new Set<string>()
  /** The libraries that the target has lacked, or has had as the source does. */
  private readonly copied = new Set<string>()
  /** From a snapshot, until the next `carry`. */
  private stored: readonly StoredIndex[] = []

  async read({ source, origin }: Route): Promise<void> {
    this.faults = []
    this.unread.clear()
    const known = (what: 'functions' | 'indexes', found: Recipes | Unlisted): Recipes => {
      if (!(found instanceof Unlisted)) return found
      if (found.isHarmless)
        this.warnings.add(`The source does not list its ${what} (${found.why}), so they are not compared.`)
      else if (!this.unread.has(what))
        this.faults.push(sentence(`The ${what} of the source could not be read: ${found.why}`))
      this.unread.add(what)
      return new Map()
    }
    const ofShards = await Promise.all(source.sessions.map((_, shard) => librariesOf(source, shard)))
    this.libraries = new Map(ofShards.flatMap(found => [...known('functions', found)]))
    // Indexes are about database 0.
    if (origin.db) this.unread.add('indexes')
    else this.indexes = known('indexes', await indexesOf(source))
  }

  prefer(stored: readonly StoredIndex[]): void {
    this.stored = stored
  }

  /** What `carry` would take from the target, as in "delete the index a". */
  async losses(route: Route): Promise<string[]> {
    const { target, flags } = route
    await this.read(route)
    const lost = (kind: string, present: Recipes, wanted: Recipes, prunes: boolean): string[] =>
      [...present]
        .filter(([name, old]) => (wanted.has(name) ? String(wanted.get(name)) !== String(old) : prunes))
        .map(([name]) => readable(`${wanted.has(name) ? 'overwrite' : 'delete'} the ${kind} ${name}`))
    const libraries = this.ofTarget('functions', await librariesOf(target, 0)) ?? new Map()
    for (const [name, old] of libraries) if (this.spares(route, name, old)) libraries.delete(name)
    const indexes = this.unread.has('indexes') ? null : this.ofTarget('indexes', await indexesOf(target))
    return [
      ...lost('library', libraries, this.libraries, this.prunesLibraries(route)),
      ...lost('index', indexes ?? new Map(), this.indexes, !flags.merge),
    ]
  }

  /** Makes those of the target equal to those of the source. */
  async carry(route: Route): Promise<void> {
    const { target } = route
    await this.read(route)
    const prunes = this.prunesLibraries(route)
    for (const shard of target.sessions.keys()) {
      if (!prunes && this.libraries.size === 0) break
      const present = this.ofTarget('functions', await librariesOf(target, shard))
      if (present === null) break
      for (const name of prunes ? present.keys() : [])
        if (!this.libraries.has(name)) await this.send(target, shard, name, [['FUNCTION', 'DELETE', name]])
      for (const [name, requests] of this.libraries) {
        if (this.spares(route, name, present.get(name))) continue
        this.copied.add(name)
        if (String(present.get(name)) !== String(requests)) await this.send(target, shard, name, requests)
      }
    }
    if (!this.unread.has('indexes')) await this.carryIndexes(route)
  }

  /** Null if they are unknown. Notes the fault. */
  private ofTarget(what: 'functions' | 'indexes', found: Recipes | Unlisted): Recipes | null {
    if (!(found instanceof Unlisted)) return found
    if (found.isHarmless && (what === 'functions' ? this.libraries : this.indexes).size === 0)
      this.warnings.add(`The target does not list its ${what} (${found.why}), and keeps any that it has.`)
    else this.faults.push(sentence(`The ${what} of the target could not be read: ${found.why}`))
    return null
  }

  private prunesLibraries({ flags, origin }: Route): boolean {
    return !flags.merge && origin.db === null && !this.unread.has('functions')
  }

  /** Libraries belong to no database, so an empty database is no leave to overwrite one. Notes the fault. */
  private spares({ flags, origin }: Route, name: string, old: StoredIndex['requests'] | undefined): boolean {
    if (origin.db === null || flags.replace || flags.merge || this.copied.has(name)) return false
    if (old === undefined || String(old) === String(this.libraries.get(name) ?? old)) return false
    this.faults.push(readable(`The target keeps its own library ${name}; --merge overwrites it.`))
    return true
  }

  private async carryIndexes({ target, flags }: Route): Promise<void> {
    const present = this.ofTarget('indexes', await indexesOf(target))
    if (present === null) return
    const both = (name: string, copies: Recipes): string =>
      JSON.stringify([this.indexes.get(name), copies.get(name)])
    const { 'FT.CREATE': stored = [], 'FT.DICTADD': dictionaries = [] } = Object.groupBy(
      this.stored,
      ({ requests }) => requests[0]![0]!,
    )
    for (const name of flags.merge ? [] : present.keys())
      if (!this.indexes.has(name)) await this.send(target, 0, name, [dropping(name)])
    for (const [name, described] of this.indexes) {
      const exact = stored.find(each => each.name === name)?.requests.map(scanning)
      const isSame = JSON.stringify(present.get(name)) === JSON.stringify(described)
      if (!exact && (isSame || this.made.has(both(name, present)))) continue
      const requests = [...(present.has(name) ? [dropping(name)] : []), ...(exact ?? described)]
      // The source may have altered an index since its snapshot, so that one is compared the next time.
      if (!(await this.send(target, 0, name, requests))) continue
      const copies = this.ofTarget('indexes', await indexesOf(target))
      if (copies === null) continue
      if (!exact || shapeOf(copies.get(name)) === shapeOf(described)) this.made.add(both(name, copies))
    }
    for (const { name, requests } of dictionaries) await this.send(target, 0, name, requests)
    this.stored = []
  }

  private async send(
    target: Side,
    shard: number,
    name: string,
    requests: StoredIndex['requests'],
  ): Promise<boolean> {
    for (const words of requests) {
      const error = errorIn(await target.ask(shard, 0, ...words))
      if (error === null) continue
      this.faults.push(readable(sentence(`The target refused ${words[0]} for ${name}: ${brief(error)}`)))
      return false
    }
    return true
  }
}

export function recipesIn(found: Recipes | Unlisted): Recipes {
  return found instanceof Unlisted ? new Map() : found
}

/** The names of an index's fields, and the number of its synonyms. */
function shapeOf(requests: StoredIndex['requests'] = []): string {
  return `${requests[0]?.filter((_, at, words) => words[at - 1] === 'AS')} ${requests.length}`
}

/** The keys of a snapshot have arrived before its indexes. */
function scanning(words: readonly string[]): readonly string[] {
  return words.filter((word, at) => at < 2 || !/^SKIPINITIALSCAN$/i.test(word))
}

/** Without the option, a temporary index would take its documents along. */
function dropping(index: string): string[] {
  return ['FT.DROPINDEX', index, '_FORCEKEEPDOCS']
}
