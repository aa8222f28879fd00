/**
 * All indexes of a node. They are derived: they follow the definitions in the metadata and the keys of
 * database 0, whatever changes these, and only their graphs are stored and sent.
 */

import type { Server } from '../engine/server.ts'
import { type KeyChanges, listen } from '../keyspace/key-changes.ts'
import type { Keyspace } from '../keyspace/keyspace.ts'
import type { Mover } from '../memory/mover.ts'
import type { Patterns } from '../values/json/pattern.ts'
import { Blocks } from '../values/paged/blocks.ts'
import { type } from '../values/type-numbers.ts'
import type { HeldMemory } from './aggregate/budget.ts'
import { SearchError } from './error.ts'
import { latestSaves } from './graphs/restoration.ts'
import { Index, type Settings, type Surroundings } from './index/index.ts'
import { Source } from './index/source.ts'
import { hasPhonetics } from './index/store.ts'
import { Lexicon } from './lexicon.ts'
import { Prefixes } from './prefixes.ts'
import type { Definition } from './schema/definition.ts'
import { parseDefinition } from './schema/parse-definition.ts'
import { partsOf, pathOf } from './stored.ts'
import { type Languages, Linguist } from './text/language.ts'

/** With this many changed keys that no command has settled, background work does it. */
const UNSETTLED_MAX = 64

interface Known {
  readonly stored: string
  /** The error, for a definition from elsewhere that we cannot build. */
  readonly index: Index | SearchError
}

export class Indexes implements KeyChanges, Surroundings {
  /** Those that can be used. */
  all: Index[] = []
  /** Those of them that have TEMPORARY. */
  temporary: Index[] = []
  readonly keyspace: Keyspace
  readonly linguist: Linguist
  readonly lexicon: Lexicon
  readonly settings: Settings
  readonly source: Source
  readonly held: HeldMemory = { bytes: 0 }
  private readonly server: Server
  private readonly wake: () => void
  private readonly known = new Map<string, Known>()
  private prefixes = new Prefixes([])
  private readonly changed = new Set<string>()
  /** Saved graphs by label, from a load until the indexes have taken theirs. */
  private graphs = latestSaves([])

  /** `wake` asks for slices. */
  constructor(server: Server, loadLanguages: () => Languages, patterns: Patterns, wake: () => void) {
    this.server = server
    this.settings = server.store
    this.keyspace = server.keyspace
    this.linguist = new Linguist(loadLanguages)
    this.source = new Source(server.keyspace, patterns)
    this.lexicon = new Lexicon(server)
    this.wake = wake
    server.metadata.listen('index-synonym', (entries, isWhole) => this.followSynonyms(entries, isWhole))
    server.keyspace.compaction.others = mover => this.compact(mover)
  }

  /** The name of the index with this name or alias. */
  resolve(name: string): string | undefined {
    return [name, this.server.metadata.get('index-alias', name)].find(
      each => each !== undefined && this.known.has(each),
    )
  }

  /** @throws SearchError; `missing` differs from command to command, and clients compare it */
  get(name: string, missing = `No such index ${name.slice(0, 256)}`): Index {
    const resolved = this.resolve(name)
    if (resolved === undefined) throw new SearchError(missing)
    const { index } = this.known.get(resolved)!
    if (index instanceof SearchError) throw index
    index.idleMs = 0
    return index
  }

  /** Null unless the index can be used. Unlike `get`, this is no use of it. */
  definitionOf(name: string): Definition | null {
    const resolved = this.resolve(name)
    const index = resolved === undefined ? null : this.known.get(resolved)!.index
    return index instanceof Index ? index.definition : null
  }

  synonymsOf(index: string, word: string): [group: string, words: string[]][] {
    return this.lexicon.synonymsOf(index, word)
  }

  // Definitions
  // ----------------------------------------------------------------------------------------------

  /** These entries of the metadata may have changed. */
  follow(names: Iterable<string>, isLoaded: boolean): void {
    for (const name of names) {
      const stored = this.server.metadata.get('index', name)
      const old = this.known.get(name)
      if (stored === old?.stored) continue
      const index = stored === undefined ? null : this.define(name, stored, old)
      if (old?.index instanceof Index && old.index !== index) this.discard(old.index)
      if (index === null) this.known.delete(name)
      else this.known.set(name, { stored: stored!, index })
      if (index instanceof Index && (isLoaded || this.server.loading)) index.isRebuilding = true
    }
    this.list()
  }

  /** Notes from when on those hold that skip the scan. As in Redis, a load gives them to all documents. */
  private followSynonyms(entries: Iterable<string>, isLoaded: boolean): void {
    const { keyspace, loading, metadata } = this.server
    for (const entry of entries) {
      const [name, group, word] = pathOf('index-synonym', entry) ?? []
      const index = this.known.get(name!)?.index
      if (!(index instanceof Index)) continue
      const { store } = index
      const reach = metadata.get('index-synonym', entry)
      if (!reach) store.lateSynonyms.get(group!)?.delete(word!)
      else if (!isLoaded && !loading && (reach === 'later' || !keyspace.state.isReplica)) {
        this.settle()
        store.lateSynonyms.getOrInsertComputed(group!, () => new Map()).set(word!, store.clock)
      }
    }
  }

  private define(name: string, stored: string, old: Known | undefined): Index | SearchError {
    let definition: Definition
    try {
      definition = parseDefinition(partsOf(stored))
    } catch (error) {
      if (!(error instanceof SearchError)) throw error
      const why = error.message.replace(/^ERR /, '')
      this.server.logger.warning(`The index '${name}' is kept, but cannot be used: ${why}`)
      return new SearchError(`ERR The index cannot be used: ${why}`)
    }
    if (definition.fields.some(({ vector }) => vector?.wantsCompression))
      this.server.logger.warning(`COMPRESSION has no effect: the index '${name}' keeps its vectors whole`)
    if (definition.lifetime?.isFromCreation === false)
      this.server.logger.warning(
        `The index '${name}' is TEMPORARY: once it has been queried, it can expire with all its documents`,
      )
    // What FT.ADD puts first holds for later writes. A shard cannot tell that from a missed drop.
    const before = stored.replace(/^\[\["(SCORE|LANGUAGE|PAYLOAD)_FIELD","__\w+",/, '[[')
    if (old?.index instanceof Index && before === old.stored && !this.keyspace.state.bySlot) {
      old.index.store.definition = definition
      return old.index
    }
    const isAltered = old?.index instanceof Index && stored.startsWith(`${old.stored.slice(0, -1)},`)
    // Words get their sounds when they first appear.
    if (!isAltered || hasPhonetics(definition) !== hasPhonetics(old.index.definition))
      return new Index(name, definition, this)
    old.index.extend(definition)
    return old.index
  }

  private discard(index: Index): void {
    index.isDropped = true
    for (const { root } of index.store.allBlocks) this.keyspace.discard(type.module, root)
  }

  private list(): void {
    this.all = [...this.known.values()].map(({ index }) => index).filter(index => index instanceof Index)
    this.temporary = this.all.filter(({ definition }) => definition.lifetime !== null)
    this.prefixes = new Prefixes(this.all)
    listen(this.keyspace.databases[0]!, this, this.all.length > 0)
    if (this.hasWork) this.wake()
  }

  // Keys: see KeyChanges
  // -------------------------------------------------------------------------------------

  changing(ref: number): void {
    const key = this.coveredKey(ref)
    if (key !== null && this.changed.add(key).size === UNSETTLED_MAX) this.wake()
  }

  /** At once, so that eviction sees all the memory that a key frees. */
  removing(ref: number): void {
    const key = this.coveredKey(ref)
    if (key === null) return
    this.changed.delete(key)
    for (const index of this.prefixes.covering(key)) index.remove(key)
  }

  replacing(): void {
    this.changed.clear()
    if (this.all.every(index => index.isNew && index.isRebuilding)) return
    for (const old of this.all) {
      const index = new Index(old.name, old.definition, this)
      index.isRebuilding = true
      this.discard(old)
      this.known.set(old.name, { ...this.known.get(old.name)!, index })
    }
    this.list()
  }

  settle(): void {
    if (this.changed.size === 0) return
    for (const key of this.changed) this.refresh(key)
    this.changed.clear()
  }

  /** During a load indexes stay empty. They are built after it, once. */
  private coveredKey(ref: number): string | null {
    if (this.server.loading) {
      this.replacing()
      return null
    }
    const key = this.source.candidateKey(ref)
    return key !== null && this.prefixes.covering(key).length > 0 ? key : null
  }

  private refresh(key: string): void {
    for (const index of this.prefixes.covering(key)) {
      index.idleMs = 0
      index.refresh(key)
    }
  }

  // Saved graphs
  // ---------------------------------------------------------------------------------------------

  offerGraphs(pieces: readonly Buffer[]): void {
    this.graphs = latestSaves([...this.graphs.values(), pieces])
  }

  loadedGraphs(label: bigint): readonly Buffer[] | undefined {
    return this.graphs.get(label)
  }

  /** Frees those that no index wants. */
  handOutGraphs(): void {
    if (this.graphs.size === 0 || this.server.loading) return
    for (const index of this.all) index.takeGraphs()
    this.graphs.clear()
  }

  // Background work
  // ------------------------------------------------------------------------------------------

  get hasWork(): boolean {
    return !this.server.loading && (this.changed.size > 0 || this.all.some(index => index.isBehind))
  }

  /** True while there is more to do. */
  slice(budgetUs: number): boolean {
    const { clock } = this.server.parts
    const until = clock.monotonicUs() + budgetUs
    if (!this.hasWork) return false
    for (const key of this.changed) {
      this.changed.delete(key)
      this.refresh(key)
      if (clock.monotonicUs() >= until) return true
    }
    // The newest first, since whoever has defined it is about to use it.
    for (const index of this.all.toReversed()) {
      while (index.isBehind) {
        index.build()
        if (clock.monotonicUs() >= until) return true
      }
    }
    return false
  }

  private *compact(mover: Mover): Generator<void> {
    const compactor = Blocks.compactor(mover)
    for (const index of this.all) {
      for (const blocks of index.store.allBlocks) {
        if (index.isDropped) break
        if (mover.takes(blocks.root)) blocks.open(mover.move(blocks.root, compactor.rootBytes))
        const steps = compactor.compact(blocks.root)
        for (let isDone = false; !isDone && !index.isDropped;) {
          isDone = steps.next().done === true
          // Its directory may have moved.
          blocks.open(blocks.root)
          if (mover.tired) yield
        }
      }
    }
  }
}
