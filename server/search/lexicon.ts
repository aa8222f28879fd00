/** The synonyms of all indexes, and the dictionaries of FT.SPELLCHECK. It follows the metadata. */
import { KIND_BYTES_MAX } from '../engine/metadata/metadata.ts'
import type { Server } from '../engine/server.ts'
import { SearchError } from './error.ts'
import { isReplayed, pathOf, type Reach, type SearchKind, store } from './stored.ts'
import { folded } from './text/unicode.ts'

const WORD_BYTES_MAX = 1024
/** A query for a word looks at all its groups. */
const GROUPS_MAX = 4096
/** In a cluster each word has a stamp, which outlives it. Those of the indexes must always fit. */
const STAMP_BYTES_MAX = KIND_BYTES_MAX / 4
const FULL = `ERR Synonyms and dictionaries may take at most ${KIND_BYTES_MAX} bytes each`

/** Sets by their names; none is empty. */
class Sets extends Map<string, Set<string>> {
  put(name: string, member: string, isIn: boolean): void {
    const members = this.getOrInsertComputed(name, () => new Set())
    if (isIn) members.add(member)
    else members.delete(member)
    if (members.size === 0) this.delete(name)
  }
}

export class Lexicon {
  private readonly server: Server
  private readonly dictionaries = new Sets()
  /** By index. */
  private readonly synonyms = new Map<string, { readonly byWord: Sets; readonly byGroup: Sets }>()
  /** By index: the names of the entries that do not reach all documents. */
  private readonly late = new Sets()

  constructor(server: Server) {
    this.server = server
    this.follow('dictionary-word', ([name, word], isIn) => this.dictionaries.put(name!, word!, isIn))
    this.follow('index-synonym', ([index, group, word], isIn, entry) => {
      this.late.put(index!, entry, Boolean(server.metadata.get('index-synonym', entry)))
      const { byWord, byGroup } = this.synonyms.getOrInsertComputed(index!, () => ({
        byWord: new Sets(),
        byGroup: new Sets(),
      }))
      byWord.put(word!, group!, isIn)
      byGroup.put(group!, word!, isIn)
      if (byWord.size === 0) this.synonyms.delete(index!)
    })
  }

  dictionary(name: string): ReadonlySet<string> | undefined {
    return this.dictionaries.get(name)
  }

  /** Returns how many are new. @throws SearchError */
  addWords(dictionary: string, words: readonly string[]): number {
    return this.add(
      'dictionary-word',
      [dictionary],
      words.filter(word => word !== ''),
    )
  }

  /** Throws what `addWords` would. */
  checkWords(dictionary: string, words: readonly string[]): void {
    this.newEntries('dictionary-word', [dictionary], words, '')
  }

  /** Returns how many it had. @throws SearchError */
  deleteWords(dictionary: string, words: readonly string[]): number {
    const known = [...new Set(words)].filter(word => this.dictionary(dictionary)?.has(word))
    for (const word of known) store(this.server, 'dictionary-word', JSON.stringify([dictionary, word]), null)
    return known.length
  }

  /** Each word of an index's synonyms, with its groups. */
  groupsByWord(index: string): ReadonlyMap<string, ReadonlySet<string>> {
    return this.synonyms.get(index)?.byWord ?? new Map()
  }

  synonymsOf(index: string, word: string): [group: string, words: string[]][] {
    const synonyms = this.synonyms.get(index)
    return Array.from(synonyms?.byWord.get(word) ?? [], group => [group, [...synonyms!.byGroup.get(group)!]])
  }

  /** As in Redis, an update that reaches all documents brings the earlier ones too. @throws SearchError */
  addSynonyms(index: string, group: string, words: readonly string[], reach: Reach): void {
    const members = words.map(folded)
    for (const word of members) {
      const groups = this.groupsByWord(index).get(word)
      if (groups !== undefined && groups.size >= GROUPS_MAX && !groups.has(group) && !isReplayed(this.server))
        throw new SearchError(`Maximum group IDs per term limit reached: ${GROUPS_MAX}`)
    }
    this.add('index-synonym', [index, group], members, reach)
    if (reach === '')
      for (const entry of this.late.get(index) ?? []) store(this.server, 'index-synonym', entry, '')
  }

  dropSynonyms(index: string): void {
    for (const [word, groups] of this.groupsByWord(index))
      for (const group of groups)
        store(this.server, 'index-synonym', JSON.stringify([index, group, word]), null)
  }

  /** All or none. */
  private add(kind: SearchKind, list: readonly string[], words: readonly string[], value = ''): number {
    const added = this.newEntries(kind, list, words, value)
    for (const name of added) store(this.server, kind, name, value)
    return added.length
  }

  /** @throws SearchError unless they all fit */
  private newEntries(
    kind: SearchKind,
    list: readonly string[],
    words: readonly string[],
    value: string,
  ): string[] {
    const { server } = this
    if (!isReplayed(server) && [...list, ...words].some(text => text.length > WORD_BYTES_MAX))
      throw new SearchError(`ERR A word or name may have at most ${WORD_BYTES_MAX} bytes`)
    // Before the names are made, which repeat that of the list.
    if (!isReplayed(server) && words.length * JSON.stringify(list).length > KIND_BYTES_MAX)
      throw new SearchError(FULL)
    const names = [...new Set(words)].map(word => JSON.stringify([...list, word]))
    const added = names.filter(name => server.metadata.get(kind, name) === undefined)
    if (added.length > 0 && !isReplayed(server)) this.checkRoom(kind, added, value)
    return added
  }

  private checkRoom(kind: SearchKind, names: readonly string[], value: string): void {
    const { keyspace, metadata } = this.server
    if (metadata.bytesWith(kind, names) + names.length * value.length > KIND_BYTES_MAX)
      throw new SearchError(FULL)
    const unstamped = names.filter(name => metadata.get('index-stamp', `${kind} ${name}`) === undefined)
    if (
      keyspace.state.bySlot &&
      unstamped.length > 0 &&
      metadata.bytesWith('index-stamp', unstamped) > STAMP_BYTES_MAX
    )
      throw new SearchError(
        `ERR In a cluster, synonyms and dictionaries may take at most ${STAMP_BYTES_MAX} bytes, ` +
          'with the words that were deleted in the last 30 days',
      )
  }

  private follow(kind: SearchKind, put: (path: string[], isIn: boolean, entry: string) => void): void {
    const { metadata } = this.server
    const look = (name: string): void => {
      const path = pathOf(kind, name)
      if (path !== null) put(path, metadata.get(kind, name) !== undefined, name)
    }
    for (const [name] of metadata.entries(kind)) look(name)
    metadata.listen(kind, names => names.forEach(look))
  }
}
