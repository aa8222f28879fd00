/**
 * Changes the definitions of indexes and their aliases. Only the metadata is written: the indexes follow.
 * Everything here throws a SearchError before it changes anything.
 */
import { latin1Bytes } from '../../shared/bytes/text.ts'
import type { ServerContext } from '../engine/context.ts'
import { deletion } from '../engine/propagation.ts'
import type { Server } from '../engine/server.ts'
import { SearchError } from './error.ts'
import type { Index } from './index/index.ts'
import type { Indexes } from './indexes.ts'
import { asCreated, parseDefinition } from './schema/parse-definition.ts'
import { isReplayed, type Parts, partsOf, store, storedForm } from './stored.ts'
import { type KeyTest, Visibility } from './visibility.ts'

const INDEXES_MAX = 10_000
const NAME_BYTES_MAX = 1024
/** FT.CREATE and FT.ALTER scan for this long before they reply, so that a small index is complete then. */
const FIRST_SCAN_US = 1000
const UNKNOWN = 'Unknown index name'

export class Catalog {
  private readonly server: Server
  private readonly indexes: Indexes

  constructor(server: Server, indexes: Indexes) {
    this.server = server
    this.indexes = indexes
  }

  has(name: string): boolean {
    return this.server.metadata.get('index', name) !== undefined
  }

  /** `words` follow the name in FT.CREATE. */
  create(name: string, words: string[]): void {
    const { indexes, server } = this
    if (this.has(name)) throw new SearchError('Index already exists')
    if (!isReplayed(server)) {
      checkName(name)
      if (indexes.all.length >= INDEXES_MAX)
        throw new SearchError(`ERR There may be at most ${INDEXES_MAX} indexes`)
    }
    this.define(name, [isReplayed(server) ? words : asCreated(words)])
    if (!isReplayed(server)) this.beginScan(name, indexes.get(name).definition.skipsInitialScan)
  }

  /** `words` follow SCHEMA ADD. With `ifNew`, fields that exist are no error, and nothing changes then. */
  alter(
    nameOrAlias: string,
    words: string[],
    { ifNew, skipsScan }: { ifNew: boolean; skipsScan: boolean },
  ): void {
    const name = this.resolve(nameOrAlias)
    const parts = [...partsOf(this.server.metadata.get('index', name)!), words]
    if (ifNew && repeatsField(parts)) return
    const old = isReplayed(this.server) ? null : this.indexes.get(name)
    const maySkip = skipsScan && old?.isBuilding === false
    this.define(name, parts)
    if (old !== null) this.beginScan(name, maySkip && this.indexes.get(name) === old)
  }

  /** As if its FT.CREATE had begun with these options. */
  amend(name: string, options: ReadonlyMap<string, string>): void {
    for (const option of options) {
      const [created, ...added] = partsOf(this.server.metadata.get('index', name)!)
      this.define(name, [[...option, ...created!], ...added])
    }
  }

  drop(nameOrAlias: string): void {
    const name = this.resolve(nameOrAlias, 'Unknown Index name')
    for (const alias of this.aliasesOf(name)) store(this.server, 'index-alias', alias, null)
    this.indexes.lexicon.dropSynonyms(name)
    store(this.server, 'index', name, null)
  }

  /** Also deletes the keys of the index's documents, all at once. */
  dropWithKeys(ctx: ServerContext, nameOrAlias: string, mayDelete: KeyTest | null): void {
    const keys = this.keysToDelete(nameOrAlias, mayDelete)
    // First, so that the documents need not leave the index one by one.
    this.drop(nameOrAlias)
    this.deleteKeys(ctx, keys)
  }

  /** `mayDelete` null allows every key. */
  keysToDelete(nameOrAlias: string, mayDelete: KeyTest | null): string[] {
    const visibility = new Visibility(this.server.keyspace, null)
    const all = this.keysOf(this.indexes.get(nameOrAlias, 'Unknown Index name'))
    const keys = all.filter(key => visibility.includes(key))
    if (mayDelete === null || keys.every(key => mayDelete(latin1Bytes(key)))) return keys
    throw new SearchError('NOPERM No permissions to access a key')
  }

  /** Returns how many there were. Without `ctx` the server deletes them of its own accord. */
  deleteKeys(ctx: ServerContext | null, keys: readonly string[]): number {
    const { keyspace, settings } = this.server
    const { events } = keyspace.state
    const db = keyspace.databases[0]!
    const changer = ctx ?? this.server
    const before = changer.dirty
    for (const name of keys) {
      const key = latin1Bytes(name)
      if (db.writeKey(key, 0, key.length) === 0) continue
      db.remove()
      changer.dirty++
      if (ctx === null) events.log?.expired(0, key)
      else ctx.logAs(deletion(settings.lazyfreeLazyServerDel))?.bytes(key)
      events.changed(0, key, 0, key.length, 'g', 'del')
    }
    return changer.dirty - before
  }

  /** Whether FT.DROPINDEX deletes the documents without DD, as Redis does for a temporary index. */
  ownsDocuments(nameOrAlias: string): boolean {
    return (
      !isReplayed(this.server) && this.indexes.definitionOf(nameOrAlias)?.lifetime?.isFromCreation === true
    )
  }

  aliasesOf(name: string): string[] {
    return this.server.metadata
      .entries('index-alias')
      .flatMap(([alias, index]) => (index === name ? [alias] : []))
  }

  hasAlias(alias: string): boolean {
    return this.server.metadata.get('index-alias', alias) !== undefined
  }

  /** Adds an alias, or moves it. */
  setAlias(alias: string, name: string): void {
    if (!this.has(name)) throw new SearchError(`${UNKNOWN} (or name is an alias itself)`)
    if (!isReplayed(this.server)) {
      checkName(alias)
      if (this.has(alias)) throw new SearchError('Alias conflicts with an existing index name')
    }
    store(this.server, 'index-alias', alias, name)
  }

  deleteAlias(alias: string): void {
    if (!this.hasAlias(alias)) throw new SearchError('Alias does not exist')
    store(this.server, 'index-alias', alias, null)
  }

  /** The name of an index, also of one that cannot be used. */
  resolve(nameOrAlias: string, missing: string = UNKNOWN): string {
    const name = this.indexes.resolve(nameOrAlias)
    if (name === undefined) throw new SearchError(missing)
    return name
  }

  /** Null if there is no such index. One whose definition cannot be read may cover any key. */
  prefixesOf(nameOrAlias: string): readonly string[] | null {
    if (this.indexes.resolve(nameOrAlias) === undefined) return null
    return this.indexes.definitionOf(nameOrAlias)?.prefixes ?? ['']
  }

  /** What Redis has accepted is stored even if we cannot build it: the keys that follow it matter more. */
  private define(name: string, parts: Parts): void {
    if (!isReplayed(this.server)) parseDefinition(parts)
    store(this.server, 'index', name, storedForm(parts))
  }

  /** A cluster skips nothing, since a later scan on another shard would not reach this one. */
  addSynonyms(ctx: ServerContext, index: string, group: string, words: string[], skipsScan: boolean): void {
    const { indexes, server } = this
    const later = ctx.inTransaction && !isReplayed(server) ? 'later-on-primary' : 'later'
    const reach = skipsScan && !server.keyspace.state.bySlot ? later : ''
    indexes.lexicon.addSynonyms(this.resolve(index), group, words, reach)
  }

  /** Only the server that has run the command skips the scan: replicas and loads always make it. */
  private beginScan(name: string, skips: boolean): void {
    if (skips) this.indexes.get(name).endScan()
    else this.indexes.slice(FIRST_SCAN_US)
  }

  /** While an index is being built, all keys that it would look at count as its documents. */
  private keysOf(index: Index): string[] {
    const { definition, source } = index
    const keys: string[] = []
    this.indexes.settle()
    if (index.isBehind) {
      this.server.keyspace.databases[0]!.table.each(ref => {
        const key = source.candidateKey(ref)
        if (key !== null && index.covers(key)) keys.push(key)
      })
      return keys.filter(key => source.open(key, definition))
    }
    const { documents } = index.store
    for (let id = 0; id < documents.blocks.count; id++) if (documents.has(id)) keys.push(documents.nameOf(id))
    return keys
  }
}

function checkName(name: string): void {
  if (name.length > NAME_BYTES_MAX)
    throw new SearchError(`ERR A name may have at most ${NAME_BYTES_MAX} bytes`)
}

function repeatsField(parts: Parts): boolean {
  try {
    parseDefinition(parts)
    return false
  } catch (error) {
    if (!(error instanceof SearchError)) throw error
    return error.message.startsWith('Duplicate field')
  }
}
