/**
 * The answering node's side of a query: asks in rounds until each slot has been claimed (coverage.ts).
 *
 * MIGRATE moves a key by copying it and then deleting it. If the target were asked first, a key that moves
 * between the two answers would be in neither. So a slot's target is asked in the round after its source, and
 * a key that both have is counted once.
 */
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import type { Client } from '../../../shared/client/client.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { ClusterNode } from '../../cluster/cluster-node.ts'
import { formatRanges } from '../../cluster/slot-ranges.ts'
import type { Local } from '../../peers/local.ts'
import { type Answer, isRefusal, type Peers } from '../../peers/peers.ts'
import type { Run } from '../aggregate/stages.ts'
import { bytesOf } from '../aggregate/value.ts'
import { SearchError } from '../error.ts'
import { Pace, type Steps, type Task } from '../steps.ts'
import { type SlotMap, slotsIn } from './coverage.ts'
import type { Parts } from './parts.ts'
import type { Ask, Item, Page, Part, Verb } from './protocol.ts'
import type { Found, ShardQuery } from './shard-query.ts'

/** For how long slots are asked for again; it covers a slot's commit and a fast failover. */
const PATIENCE_MS = 2000
/** A client of the URL waits for a shard with any other request too: for the usual `hold-timeout`. */
const ROUTED_PATIENCE_MS = 30_000
const PAUSE_MS = 20
/** The errors of a node that may soon answer, or be replaced. */
const PASSING = /^(NOANSWER|TRYAGAIN|LOADING|BUSY|CLUSTERDOWN|MASTERDOWN|NOQUORUM|NOREPLICAS|UNBLOCKED)/

export interface Surroundings {
  readonly local: Local
  readonly cluster: Cluster
  readonly map: SlotMap
  readonly peers: Peers<Verb>
  readonly parts: Parts
}

type Query = Omit<Ask, 'fresh' | 'begun' | 'isFirst'>

/** A slot that has not been claimed yet. */
interface Open {
  readonly isBegun: boolean
  /** Null: its owner is asked. */
  readonly target: ClusterNode | null
}

interface Subquery {
  readonly node: ClusterNode
  readonly ask: Ask
  /** Null until it has ended. */
  outcome: Part | string | null
}

export class Gathering {
  private readonly around: Surroundings
  private readonly query: Query
  private readonly shardQuery: ShardQuery
  private readonly run: Run
  private readonly open = new Map<number, Open>()
  private readonly found: Part[] = []
  /** Why the last slot has stayed open. */
  private trouble = ''
  private wake: (() => void) | null = null
  private isOver = false

  constructor(around: Surroundings, query: Query, shardQuery: ShardQuery, run: Run) {
    this.around = around
    this.query = query
    this.shardQuery = shardQuery
    this.run = run
  }

  *gather(index: { checkAlive(): void }, { link }: Client): Task<Found> {
    const { local } = this.around
    try {
      yield* this.round(this.firstSubqueries())
      if (this.open.size === 0) return this.joined()
      const deadline = local.now() + (link?.isRouted ? ROUTED_PATIENCE_MS : PATIENCE_MS)
      while (this.open.size > 0) {
        index.checkAlive()
        if (this.open.values().every(({ target }) => target === null)) {
          if (local.now() >= deadline) throw new SearchError(`TRYAGAIN ${this.trouble}`)
          yield wake => local.after(PAUSE_MS, wake)
        }
        yield* this.round(this.laterSubqueries())
      }
      return yield* this.withoutRepeats()
    } finally {
      this.isOver = true
    }
  }

  private firstSubqueries(): Subquery[] {
    const { map } = this.around
    const owners = [...map.owners()]
    if (owners.reduce((sum, [{ slotCount }]) => sum + slotCount, 0) < SLOT_COUNT) {
      for (let slot = 0; slot < SLOT_COUNT; slot++)
        if (map.topology.owner(slot) === null) this.open.set(slot, { isBegun: false, target: null })
    }
    return owners.map(([node, fresh]) => ({
      node,
      ask: { ...this.query, fresh, begun: '', isFirst: true },
      outcome: null,
    }))
  }

  private laterSubqueries(): Subquery[] {
    const { topology } = this.around.map
    const slots = [...this.open.keys()].sort((a, b) => a - b)
    const subqueries: Subquery[] = []
    const held = this.found.flatMap(({ claims }) => claims?.held ?? [])
    const query = { ...this.query, ...(held.length > 0 && { held }) }
    for (const [node, all] of Map.groupBy(
      slots,
      slot => this.open.get(slot)!.target ?? topology.owner(slot),
    )) {
      const ranges = (isBegun: boolean): string =>
        formatRanges(all.filter(slot => this.open.get(slot)!.isBegun === isBegun))
      const ask = { ...query, fresh: ranges(false), begun: ranges(true), isFirst: false }
      if (node === null) throw new SearchError(`CLUSTERDOWN Hash slot ${all[0]} is not served`)
      subqueries.push({ node, ask, outcome: null })
    }
    return subqueries
  }

  private *round(subqueries: readonly Subquery[]): Task<void> {
    const own = subqueries.find(({ node }) => node === this.around.map.topology.myself)
    for (const subquery of subqueries) if (subquery !== own) this.send(subquery)
    try {
      if (own !== undefined) own.outcome = yield* this.around.parts.find(own.ask, this.shardQuery, this.run)
    } catch (error) {
      if (!(error instanceof SearchError)) throw error
      own!.outcome = error.message
    }
    for (const subquery of subqueries) {
      while (subquery.outcome === null) {
        yield wake => {
          this.wake = wake
        }
      }
      this.take(subquery)
    }
  }

  private send(subquery: Subquery): void {
    const { local, peers } = this.around
    if (peers.isDown(subquery.node)) {
      subquery.outcome = 'NOANSWER it is down'
      return
    }
    const pages: Page[] = []
    const timeoutMs = this.shardQuery.timeoutMs ?? local.server.store.number('search-timeout')
    const answered = (answer: Answer<Page>): boolean => {
      if (this.isOver) return false
      subquery.outcome = 'error' in answer ? answer.error : this.keep(pages, answer.value)
      if (subquery.outcome === null) return true
      const { wake } = this
      this.wake = null
      wake?.()
      return false
    }
    const workMs = timeoutMs || Infinity
    peers.submit({ to: subquery.node, verb: 'ASK', body: subquery.ask, next: 'MORE', workMs, answered })
  }

  /** Returns the part when it is whole, or an error. */
  private keep(pages: Page[], page: Page): Subquery['outcome'] {
    try {
      this.run.budget.take(page.items.reduce((sum, [, row]) => sum + bytesOf(row), bytesOf(page.keys)))
    } catch (error) {
      if (error instanceof SearchError) return error.message
      throw error
    }
    pages.push(page)
    for (const warning of page.warnings ?? []) this.shardQuery.warnings?.add(warning)
    if (page.hasMore) return null
    return { ...page, keys: pages.flatMap(({ keys }) => keys), items: pages.flatMap(({ items }) => items) }
  }

  private take({ node, ask, outcome }: Subquery): void {
    const { cluster, peers } = this.around
    const part = typeof outcome === 'string' ? null : outcome!
    if (part !== null) this.found.push(part)
    if (part?.claims === null) return
    const why =
      part === null
        ? peers.reasonOf(outcome as string).replace(/^TRYAGAIN /, '')
        : 'its slots are changing hands'
    const trouble = `The shard at ${peers.nameOf(node)} cannot answer: ${why}`
    if (typeof outcome === 'string' && !PASSING.test(outcome))
      throw new SearchError(isRefusal(outcome) ? `ERR ${trouble}` : outcome)
    const claimed = new Uint8Array(SLOT_COUNT)
    for (const slot of slotsIn(part?.claims.settled ?? '')) claimed[slot] = 1
    for (const slot of slotsIn(part?.claims.arriving ?? ''))
      if (this.open.get(slot)?.target) claimed[slot] = 1
    const leaving = new Map(part?.claims.leaving)
    for (const slot of slotsIn(ask.fresh).concat(slotsIn(ask.begun))) {
      if (claimed[slot] === 1) this.open.delete(slot)
      else {
        const { isBegun = false, target = null } = this.open.get(slot) ?? {}
        // A target that is itself a source ends the chain: two nodes may each name the other.
        const next = leaving.has(slot) && target === null ? cluster.node(leaving.get(slot)!) : null
        this.open.set(slot, { isBegun: isBegun || leaving.has(slot), target: next })
        if (next === null || this.trouble === '') this.trouble = trouble
      }
    }
  }

  private get profiles(): string[] {
    return this.found.flatMap(({ profiles = [] }) => profiles)
  }

  private joined(): Found {
    const { found } = this
    return {
      total: found.reduce((sum, { total, keys }) => sum + total + keys.length, 0),
      items: found.flatMap(({ items }) => items),
      profiles: this.profiles,
    }
  }

  /**
   * Of a document that two parts have, the first counts: a target may have an old copy from a MIGRATE that
   * has failed. One from a slot that its shard has not claimed is counted by no part, if it has changed
   * before the next round.
   */
  private *withoutRepeats(): Steps<Found> {
    const pace = new Pace()
    const counted = new Set<string>()
    const items = new Map<string | Item, Item>()
    let [total, keyless] = [0, 0]
    for (const part of this.found) {
      total += part.total
      for (const key of part.keys) {
        counted.add(key)
        if (pace.isDue()) yield
      }
      for (const item of part.items) {
        items.getOrInsert(item[0] ?? item, item)
        if (item[0] === null) keyless++
        if (pace.isDue()) yield
      }
    }
    return {
      total: Math.max(total + counted.size, items.size - keyless),
      items: [...items.values()],
      profiles: this.profiles,
    }
  }
}
