/**
 * One index: which keys belong to it, and how it catches up with them. It is built by a scan of the database
 * while writes go on. Both only say "look at this key again", so their order does not matter.
 */

import type { Keyspace } from '../../keyspace/keyspace.ts'
import { JITTER_MS } from '../../keyspace/keyspace-state.ts'
import { ARENA_FULL } from '../../memory/reserve.ts'
import type { Pieces } from '../../rdb/search/graph-field.ts'
import { hasPassed } from '../../values/has-passed.ts'
import { Budget, type HeldMemory } from '../aggregate/budget.ts'
import { quoted, SearchError, UnfitValue } from '../error.ts'
import { labelOf } from '../graphs/format.ts'
import { Restoration } from '../graphs/restoration.ts'
import { saveGraphs } from '../graphs/saving.ts'
import type { Definition } from '../schema/definition.ts'
import { type Pause, type Steps, UNTIMED, WAITING } from '../steps.ts'
import { Entry } from '../storage/entry.ts'
import type { Linguist } from '../text/language.ts'
import { Backlog } from './backlog.ts'
import { type Content, contentOf } from './content.ts'
import { type Excerpt, excerptOf } from './excerpt.ts'
import { Revision, type Work } from './revision.ts'
import type { Source } from './source.ts'
import { type Placer, Store } from './store.ts'

/** A step of the scan visits buckets until it has a key, but no more than this. */
const BUCKETS_PER_STEP = 16
/** A command indexes a document of up to these sizes whole, and takes this many steps for a larger one. */
const SMALL = { excerptBytes: 32 * 1024, entryBytes: 64 * 1024, vectors: 32 }
const STEPS_IN_COMMAND = 256
/** So many omitted keys are remembered. A scan finds the others again. */
const OMITTED_MAX = 1000

/** The values of directives. */
export interface Settings {
  number(name: string): number
  text(name: string): string
}

/** The groups that a word is in. */
type Synonyms = Iterable<readonly [group: string, words: Iterable<string>]>

/** What all indexes of a node share. */
export interface Surroundings {
  readonly keyspace: Keyspace
  readonly linguist: Linguist
  readonly source: Source
  readonly held: HeldMemory
  readonly settings: Settings
  /** Looks at the keys that have changed. */
  settle(): void
  synonymsOf(index: string, word: string): Synonyms
  /** What the last load has brought under that label. */
  loadedGraphs(label: bigint): readonly Buffer[] | undefined
}

interface Scan {
  cursor: number
  /** Whether the cursor has come round. */
  isAtEnd: boolean
  /** Records that it has passed, and those of their keys that it has yet to look at. */
  passed: number
  readonly keys: string[]
  /** The documents that exist agree with their keys. */
  skipsKnown: boolean
}

function newScan(): Scan {
  return { cursor: 0, isAtEnd: false, passed: 0, keys: [], skipsKnown: false }
}

export class Index {
  readonly name: string
  readonly store: Store
  readonly source: Source
  readonly backlog: Backlog = new Backlog(key => this.read(key))
  /** Those of running queries. Each is called before a document changes or leaves. */
  readonly watchers: Set<(key: string, id: number) => void> = new Set()
  /** Whether its scan restores what clients have already seen, as after a load. */
  isRebuilding = false
  /** Its memory may be gone. */
  isDropped = false
  uses = 0
  /** The time since a command has used it or written one of its keys, as `temporary.ts` counts it. */
  idleMs = 0
  /** Those that its queries have had. */
  readonly dialects: Set<number> = new Set()
  /** Attempts to index a document that had an unfit value, and the last of them. */
  failures = 0
  lastFailure: { readonly key: string; readonly error: string } | null = null
  /** The same by the number of the field. */
  readonly fieldFailures: Map<number, { count: number; key: string; error: string }> = new Map()
  /** The documents that a limit of ours has kept out, each with the cause and `Source.due`. */
  private readonly omitted = new Map<string, { readonly cause: string; readonly due: number }>()
  private hasOmittedMore = false
  /** The fields before this one know all documents; -1 until the first scan has ended. */
  private completeFields = -1
  /** The latest expiry for which it has left something out. */
  private lapsed = 0
  /** `KeyspaceState.setBack` at the last query. */
  private setBack = 0
  private scan: Scan | null = newScan()
  /** It goes before the scan. */
  private restoration: Restoration | null = null
  private readonly surroundings: Surroundings

  constructor(name: string, definition: Definition, surroundings: Surroundings) {
    const { keyspace, linguist } = surroundings
    this.name = name
    this.surroundings = surroundings
    this.store = new Store(keyspace.arena, definition, linguist)
    this.source = surroundings.source
  }

  get definition(): Definition {
    return this.store.definition
  }

  get settings(): Settings {
    return this.surroundings.settings
  }

  get isBuilding(): boolean {
    return this.scan !== null
  }

  /** Whether there are keys that it has yet to read. */
  get isBehind(): boolean {
    return this.isBuilding || !this.backlog.isEmpty
  }

  /** Whether its scan has yet to begin. */
  get isNew(): boolean {
    return this.scan?.cursor === 0 && this.scan.passed === 0 && this.store.clock === 0 && !this.isRestoring
  }

  get isRestoring(): boolean {
    return this.restoration !== null
  }

  /** 0 to 1. */
  get progress(): number {
    if (this.scan === null) return 1
    return Math.min(
      0.99,
      Math.max(this.scan.passed, this.scan.skipsKnown ? this.store.documents.size : 0) /
        Math.max(1, this.surroundings.keyspace.databases[0]!.table.count),
    )
  }

  /** In the arena. */
  get bytes(): number {
    return this.store.allBlocks.reduce((sum, { footprint }) => sum + footprint, 0)
  }

  /** For a query, which must dispose of it. */
  newBudget(): Budget {
    return new Budget(this.surroundings.held)
  }

  /** Takes a definition with further fields. */
  extend(definition: Definition): void {
    this.store.definition = definition
    this.scan = newScan()
  }

  synonymsOf(word: string): Synonyms {
    return this.surroundings.synonymsOf(this.name, word)
  }

  covers(key: string): boolean {
    return this.definition.prefixes.some(prefix => key.startsWith(prefix))
  }

  /** Called before the first work on an index, which may have come with saved graphs. */
  takeGraphs(): void {
    if (!this.isRebuilding || !this.isNew) return
    const pieces = this.surroundings.loadedGraphs(labelOf(this.name, this.store.graphFields))
    if (pieces === undefined) return
    this.restoration = new Restoration(this, pieces)
    this.scan!.skipsKnown = true
  }

  /** Graphs that are not restored yet are passed on as they came. */
  *saveGraphs(): Pieces {
    if (this.isDropped) return
    this.takeGraphs()
    if (this.restoration?.pieces) yield* this.restoration.pieces
    else if (this.store.graphNodes > 0) yield* saveGraphs(this, this.surroundings.keyspace.state.now)
  }

  /** A key that it covers may have changed. */
  refresh(key: string): void {
    this.takeGraphs()
    if (this.restoration?.defers(key)) return
    this.change(key, this.store.documents.find(key), this.backlog.has(key) ? null : this.excerptAt(key))
  }

  /** It reads no key, so it may be called in the middle of a command. */
  remove(key: string): void {
    this.omitted.delete(key)
    if (this.restoration?.defers(key)) return
    const { backlog } = this
    const id = this.store.documents.find(key)
    if (backlog.isRevising(key) || !this.isLarge(id, null)) return this.change(key, id, null)
    backlog.addRemoval(key, this.revise(key, id, null), STEPS_IN_COMMAND)
    if (backlog.isRemoving)
      this.surroundings.keyspace.freeLater(() => !this.isDropped && backlog.stepRemoval())
  }

  /** Makes the index agree with a key that it covers. */
  read(key: string, placer?: Placer): Work {
    return this.revise(key, this.store.documents.find(key), this.excerptAt(key), placer)
  }

  private change(key: string, id: number, excerpt: Excerpt | null): void {
    const work = this.revise(key, id, excerpt)
    if (this.backlog.has(key) || this.isLarge(id, excerpt)) this.backlog.add(key, work, STEPS_IN_COMMAND)
    else while (!work.next().done);
  }

  /** Whether a document is, or will be. */
  private isLarge(id: number, excerpt: Excerpt | null): boolean {
    const { store } = this
    if (excerpt !== null && (excerpt.bytes > SMALL.excerptBytes || excerpt.vectors > SMALL.vectors))
      return true
    if (id < 0) return false
    return (
      store.documents.blocks.size(id) > SMALL.entryBytes ||
      this.definition.fields.some(field => field.vector && store.vectorsOf(field).countOf(id) > SMALL.vectors)
    )
  }

  private *revise(key: string, id: number, excerpt: Excerpt | null, placer?: Placer): Work {
    if (excerpt === null && id < 0) return
    const { arena } = this.surroundings.keyspace
    if (id >= 0) for (const watcher of this.watchers) watcher(key, id)
    const revision = new Revision(this.store, key, id)
    let content: Content | null
    try {
      content = excerpt && (yield* contentOf(excerpt, this.store))
      if (content !== null && !arena.allows(content.footprint)) throw new SearchError(ARENA_FULL)
    } catch (error) {
      content = this.fail(key, error, excerpt!.due)
    }
    if (content === null) return yield* revision.remove()
    // Once others begin to take the room that it may need, it no longer pauses.
    for (const _ of revision.put(content, placer)) if (arena.allows(content.footprint)) yield
  }

  /** Null if the key makes no document. */
  private excerptAt(key: string): Excerpt | null {
    const { definition, source } = this
    this.omitted.delete(key)
    try {
      if (!source.open(key, definition)) return null
      if (!this.surroundings.keyspace.arena.allows(key.length)) throw new SearchError(ARENA_FULL)
      return excerptOf(source, definition)
    } catch (error) {
      return this.fail(key, error, source.due)
    } finally {
      this.lapsed = Math.max(this.lapsed, source.lapsed)
    }
  }

  private fail(key: string, error: unknown, due: number): null {
    if (!(error instanceof SearchError)) throw error
    this.failures++
    this.lastFailure = { key, error: error.message }
    if (error instanceof UnfitValue) {
      const count = 1 + (this.fieldFailures.get(error.field)?.count ?? 0)
      this.fieldFailures.set(error.field, { count, ...this.lastFailure })
    } else if (this.omitted.size < OMITTED_MAX) this.omitted.set(key, { cause: error.message, due })
    else this.hasOmittedMore = true
    return null
  }

  /** One step of the backlog, and one of the scan with at most one document. */
  build(): void {
    if (!this.backlog.isEmpty) this.backlog.step()
    if (this.scan === null) return
    this.takeGraphs()
    if (this.restoration?.steps.next().done === false) return
    this.restoration = null
    const { keyspace } = this.surroundings
    const { scan } = this
    const visit = (ref: number): void => {
      scan.passed++
      const key = this.source.candidateKey(ref)
      if (key === null || !this.covers(key)) return
      if (!scan.skipsKnown || this.store.documents.find(key) < 0) scan.keys.push(key)
    }
    for (let n = 0; n < BUCKETS_PER_STEP && scan.keys.length === 0 && !scan.isAtEnd; n++) {
      scan.cursor = keyspace.state.bySlot
        ? keyspace.slots.scanAll(scan.cursor, visit)
        : keyspace.databases[0]!.table.scan(scan.cursor, visit)
      scan.isAtEnd = scan.cursor === 0
    }
    if (scan.keys.length > 0) this.refresh(scan.keys.pop()!)
    if (scan.isAtEnd && scan.keys.length === 0) this.endScan()
  }

  endScan(): void {
    this.scan = null
    this.isRebuilding = false
    this.completeFields = this.definition.fields.length
  }

  /**
   * Prepares a query of the first `fields` fields.
   * @throws SearchError if a document is omitted, since the query might match it
   */
  *catchUp(fields: number): Steps<void> {
    yield* this.update(fields, WAITING)
    for (const [key, { cause, due }] of [...this.omitted]) {
      if (cause === ARENA_FULL || hasPassed(due, this.surroundings.keyspace.state.now)) {
        this.refresh(key)
        yield* this.awaitBacklog(WAITING)
        yield* this.pause(WAITING)
      }
      if (this.omitted.has(key))
        throw new SearchError(
          `ERR The index lacks the document ${quoted(key)}, so no query is complete: ${cause}`,
        )
    }
    if (!this.hasOmittedMore) return
    this.scanAgain()
    yield* this.catchUp(fields)
  }

  /**
   * Ends when the first `fields` fields agree with all keys, and nothing in the index has expired. A replica
   * keeps expired keys until its primary deletes them, and a primary until it finds them.
   */
  private *update(fields: number, pause: Pause): Steps<void> {
    const { keyspace } = this.surroundings
    // In a cluster, a query comes back after it has waited for other shards.
    this.checkAlive()
    this.followClock()
    while (this.completeFields < fields) {
      this.build()
      yield* this.pause(pause)
    }
    const { documents, dues } = this.store
    const entry = new Entry(documents)
    const { now } = keyspace.state
    this.surroundings.settle()
    if (!this.backlog.isEmpty) yield* this.awaitBacklog(pause)
    for (
      let id = dues.first();
      id >= 0 && hasPassed(entry.open(id).due, Math.min(now, keyspace.state.now));
      id = dues.first()
    ) {
      this.refresh(entry.key)
      yield* this.awaitBacklog(pause)
      yield* this.pause(UNTIMED)
    }
  }

  /** Not for the keys that are written meanwhile, or it might never end. */
  private *awaitBacklog(pause: Pause): Steps<void> {
    const { backlog } = this
    for (const { given } = backlog; backlog.ended < given || backlog.isRemoving;) {
      backlog.step()
      yield* this.pause(pause)
    }
  }

  /** For FT.INFO, which has no timeout: clients take any error of it for a missing index. */
  awaitRebuild(): Steps<void> {
    return this.update(this.isRebuilding ? 0 : -1, UNTIMED)
  }

  /** Scans again if the clock has been set back so far that what was left out as expired is alive. */
  private followClock(): void {
    const { now, setBack } = this.surroundings.keyspace.state
    const jitterMs = setBack === this.setBack ? JITTER_MS : 0
    this.setBack = setBack
    if (!hasPassed(this.lapsed, now + jitterMs)) this.scanAgain()
  }

  private scanAgain(): void {
    this.hasOmittedMore = false
    this.scan = newScan()
    this.isRebuilding = true
    this.completeFields = -1
    this.lapsed = 0
  }

  /** Every pause of work on the index goes through here. */
  *pause(pause?: Pause): Steps<void> {
    yield pause
    this.checkAlive()
  }

  /** For steps that know nothing of `pause`. */
  *guarded<Result>(steps: Generator<undefined, Result>): Steps<Result> {
    for (let step = steps.next(); ; step = steps.next()) {
      if (step.done) return step.value
      yield* this.pause()
    }
  }

  checkAlive(): void {
    if (this.isDropped)
      throw new SearchError('ERR The index was dropped or its data replaced while the query ran')
  }
}
