/*
 * Judges the documents, the definitions and each search of a run by the witnesses that are there in the end.
 */
import { allCommands } from '../../../server/commands/all.ts'
import { ServerRoom } from '../../unit/commands/server-room.ts'
import { demand } from '../checkers/violation.ts'
import type { Machine } from '../world/machine.ts'
import { type Definition, describe, type History, type Search, type Write } from './history.ts'
import type { Keeper } from './keepers.ts'
import { INDEXES, markOf } from './queries.ts'
import { digestsAt } from './scan.ts'
import { type Effect, type Fields, isBrief, kindOf, shelfOf } from './shelf.ts'

/** Clocks count whole milliseconds. */
const ROUNDING_MS = 2
const OF_PAGED_TYPES = allCommands.filter(({ name }) =>
  /^(JSON|BF|CF|CMS|TOPK|TDIGEST|TS)\.|^VADD|^AR/.test(name),
)

export class Verdict {
  private readonly keeper: Keeper
  private readonly history: History
  private readonly has: (fault: string) => boolean
  /** For each write that has survived, its place among those of its shelf. */
  private readonly places = new Map<Write, number>()
  /** The shelves whose keys may have been lost apart from their witnesses are left out. */
  private readonly tags: string[]

  /** `has`: whether the plan has a kind of fault. */
  constructor(keeper: Keeper, history: History, has: (fault: string) => boolean) {
    this.keeper = keeper
    this.history = history
    this.has = has
    this.tags = keeper.tags.filter(tag => !has('eviction') && !keeper.isTorn?.(tag))
    const writes = new Map(history.writes.map(write => [write.witness.id, write]))
    for (const tag of this.tags)
      for (const [at, id] of keeper.idsAt(this.ownerOf(tag).node, tag).entries())
        this.places.set(writes.get(id)!, at)
  }

  check(): void {
    this.checkDocuments()
    for (const index of Object.keys(INDEXES)) this.checkDefinition(index)
    for (const search of this.history.searches) this.checkSearch(search)
    const results = this.history.searches.flatMap(({ rows }) => rows).length
    this.keeper.world.note('documents', `${this.places.size} changes and ${results} results are right`)
  }

  private ownerOf(tag: string): Machine {
    return this.keeper.primariesOf(tag)[0]!
  }

  /**
   * The owners have what a server without faults has after the same changes, and nobody else has any of it.
   */
  private checkDocuments(): void {
    const room = new ServerRoom({}, OF_PAGED_TYPES)
    for (const { lines } of this.places.keys()) for (const line of lines) room.raw(line.split(' '))
    const wanted = digestsAt(room.node)
    for (const server of this.keeper.servers.filter(({ node }) => !node.replication.isReplica())) {
      const found = digestsAt(server.node)
      for (const key of new Set([...wanted.keys(), ...found.keys()])) {
        const tag = shelfOf(key)!
        if (isBrief(key) || !this.tags.includes(tag)) continue
        const digest = this.ownerOf(tag) === server ? wanted.get(key) : undefined
        const wrong = !found.has(key) ? 'lacks' : digest === undefined ? 'has' : 'has another value of'
        demand(found.get(key) === digest, 'documents', () => `${server.host} ${wrong} ${key}`)
      }
    }
  }

  /**
   * It comes from the last change that cannot be lost, from a later one, or from one that may have come late.
   */
  private checkDefinition(index: string): void {
    const changes = this.history.definitions.filter(
      each => each.index === index && each.outcome !== 'refused',
    )
    // The clocks decide between the changes of two shards.
    const isOrdered = !this.keeper.isCluster || !this.has('clock jump')
    const last = changes.findLastIndex(change => this.isKept(change))
    const possible = changes.filter(({ outcome }, at) => at >= last || outcome === 'unknown' || !isOrdered)
    const mark = markOf(this.keeper.servers[0]!.node.server.metadata.get('index', index))
    demand(
      (last < 0 && mark === null) || possible.some(change => change.mark === mark),
      'definitions',
      () =>
        `${index} is ${mark === null ? 'gone' : `as after change ${mark}`}, despite the change ${describe(changes.at(last)!)}`,
    )
  }

  /** Without a promise it is kept if a later write of the same primary is. */
  private isKept({ outcome, isPromised, term, endedAt }: Definition): boolean {
    if (outcome !== 'acknowledged') return false
    if (isPromised && this.keeper.isPromised()) return true
    return term !== null && this.places.keys().some(write => write.term === term && write.sentAt > endedAt)
  }

  private checkSearch(search: Search): void {
    const { index, query, rows, total } = search
    const shown = new Map(rows)
    const told = (text: string) => () => `${search.line} ${describe(search)} ${text}`
    demand(shown.size === rows.length, 'search', told(`has a key twice: ${rows.join(' ')}`))
    demand(total === rows.length, 'search', told(`counts ${total}, and has ${rows.length} results`))
    for (const tag of this.tags) {
      const writes = this.history.writes.filter(
        write => write.tag === tag && write.outcome !== 'refused' && write.sentAt < search.endedAt,
      )
      const due = writes.filter(write => this.isDue(write, search))
      const floor = Math.max(-1, ...due.map(write => this.places.get(write)!))
      const written = writes.flatMap(({ effects }) => Object.keys(effects))
      for (const key of new Set([...written, ...shown.keys().filter(each => shelfOf(each) === tag)])) {
        const own = kindOf(key) === INDEXES[index] ? writes.filter(({ effects }) => key in effects) : []
        const states = this.statesOf(key, own, floor, search)
        const possible = states.map(fields => (fields && query.matches(fields) ? fields.n : 'nothing'))
        const n = shown.get(key) ?? 'nothing'
        demand(possible.includes(n), 'search', told(`shows ${n} of ${key}, not ${possible.join(' or ')}`))
      }
    }
  }

  /** Whether the search must show the write, or a later one. */
  private isDue(write: Write, search: Search): boolean {
    if (write.outcome !== 'acknowledged' || write.endedAt > search.sentAt || !this.places.has(write))
      return false
    const readsPrimaries = this.keeper.isCluster || search.term !== null
    if (write.isPromised && search.isPromised && readsPrimaries) return true
    return search.held.has(write.witness.id) && !write.witness.isExcused?.()
  }

  /** All that a search may see of a key, if it sees the writes up to the place `floor`. */
  private statesOf(key: string, writes: Write[], floor: number, search: Search): (Fields | null)[] {
    const { places } = this
    const mayShowLost = !search.isPromised || !this.keeper.isPromised()
    const seen = writes.filter(write => places.get(write)! <= floor)
    const last = seen.toSorted((a, b) => places.get(a)! - places.get(b)!).slice(-1)
    const later = writes.filter(write => (places.has(write) ? places.get(write)! > floor : mayShowLost))
    // A document that is written during a query may be missed.
    const mayBeAbsent = last.length === 0 || later.length > 0
    const states = [...last, ...later].flatMap(write => this.overTime(write.effects[key]!, write, search))
    return mayBeAbsent ? [...states, null] : states
  }

  private overTime({ fields, expiry }: Effect, write: Write, search: Search): (Fields | null)[] {
    if (expiry === undefined) return [fields]
    const { has } = this
    const isYoung = search.endedAt < write.sentAt + expiry.ms - ROUNDING_MS
    const isOld = write.outcome === 'acknowledged' && search.sentAt > write.endedAt + expiry.ms + ROUNDING_MS
    // `volatile-lru` may evict it. MIGRATE sends the time that is left, which grows by its own delay.
    if (isYoung && !has('clock jump') && !has('memory limit')) return [fields]
    if (isOld && !has('clock jump') && !has('moved keys')) return [expiry.leaves]
    return [fields, expiry.leaves]
  }
}
