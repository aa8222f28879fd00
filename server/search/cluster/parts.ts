/** A shard's side of a query: finds its part, and hands that to the answering node page by page. */
import { type Client, clientState } from '../../../shared/client/client.ts'
import { Args } from '../../../shared/resp/args.ts'
import type { Server } from '../../engine/server.ts'
import type { Budget } from '../aggregate/budget.ts'
import type { Run } from '../aggregate/stages.ts'
import { SearchError } from '../error.ts'
import type { Answer, Steps } from '../steps.ts'
import { Visibility } from '../visibility.ts'
import { Coverage, type SlotMap } from './coverage.ts'
import { keyTestOf } from './key-rules.ts'
import type { LocalSearch } from './local-search.ts'
import { type Ask, encode, type Page, type Part } from './protocol.ts'
import type { Register } from './register.ts'
import { parseShardQuery } from './shard-queries.ts'
import type { ShardQuery } from './shard-query.ts'

/** Encoding and parsing one takes about a millisecond. */
const PAGE_BYTES = 128 * 1024

interface Unsent {
  readonly part: Omit<Page, 'hasMore'>
  readonly budget: Budget
}

export class Parts {
  private readonly server: Server
  private readonly search: LocalSearch
  private readonly map: SlotMap
  private readonly register: Register
  private readonly unsent = new Map<Client, Unsent>()

  constructor(server: Server, search: LocalSearch, map: SlotMap, register: Register) {
    this.server = server
    this.search = search
    this.map = map
    this.register = register
  }

  /** The asking node has read the same request, so what is wrong with it here is a definition on its way. */
  read({ words, dialect, origin }: Ask): ShardQuery {
    try {
      const { index, shardQuery } = parseShardQuery(this.search, Args.ofList(words), dialect)
      if (this.register.originOf(index.name) === origin) return shardQuery
    } catch (error) {
      throw error instanceof SearchError ? new SearchError(`TRYAGAIN ${error.message}`) : error
    }
    throw new SearchError('TRYAGAIN it has another definition of the index')
  }

  /** The part is counted in the budget of `run`. */
  *find(ask: Ask, shardQuery: ShardQuery, run: Run): Steps<Part> {
    const { map, server } = this
    const allows = keyTestOf(server, ask.keys, 'read')
    this.expectToServe()
    if (ask.isFirst && map.restsWith(ask.fresh)) {
      const { bytes } = run.budget
      const found = yield* shardQuery.find(new Visibility(server.keyspace, allows), run, null)
      this.expectToServe()
      if (map.restsWith(ask.fresh)) return { ...found, claims: null, keys: [] }
      run.budget.take(bytes - run.budget.bytes)
    }
    const coverage = new Coverage(map, ask, run.budget)
    const visibility = new Visibility(
      server.keyspace,
      key => coverage.includes(key) && (allows?.(key) ?? true),
    )
    const found = yield* shardQuery.find(visibility, run, (key, change) => coverage.count(key, change))
    this.expectToServe()
    return { ...found, ...coverage.finish() }
  }

  /** ASK. */
  *answer(client: Client, ask: Ask, shardQuery: ShardQuery): Steps<Answer> {
    this.forget(client)
    using cleanup = new DisposableStack()
    const run = this.search.aggregations.newRun()
    cleanup.use(run.budget)
    const part = yield* this.find(ask, shardQuery, run)
    part.items.reverse()
    const warnings = [...(shardQuery.warnings ?? [])]
    this.unsent.set(client, { part: { ...part, warnings }, budget: run.budget })
    cleanup.move()
    const page = this.nextPage(client)
    return reply => reply.bulkText(page)
  }

  /** MORE. */
  nextPage(client: Client): string {
    const part = this.unsent.get(client)?.part
    if (part === undefined) throw new SearchError('ERR No part of a query is left to send')
    let room = PAGE_BYTES
    const some = (list: unknown[]): string => {
      const texts: string[] = []
      while (room > 0 && list.length > 0) room -= texts[texts.push(encode(list.pop())) - 1]!.length
      return `[${texts.join()}]`
    }
    let hasMore = false
    try {
      const lists = `"keys":${some(part.keys)},"items":${some(part.items)}`
      hasMore = part.keys.length + part.items.length > 0
      const { claims, total, profiles, warnings } = part
      return `${JSON.stringify({ claims, total, hasMore, profiles, warnings }).slice(0, -1)},${lists}}`
    } catch (error) {
      // JSON takes six characters for a control character, so a string may be too short for one result.
      if (!(error instanceof RangeError)) throw error
      throw new SearchError('ERR A result is too large to be sent to another node: ask for fewer fields')
    } finally {
      if (!hasMore) this.forget(client)
    }
  }

  cron(): void {
    for (const client of this.unsent.keys()) if (client.has(clientState.closed)) this.forget(client)
  }

  private forget(client: Client): void {
    this.unsent.get(client)?.budget[Symbol.dispose]()
    this.unsent.delete(client)
  }

  /** The same conditions as for a read of a key. */
  private expectToServe(): void {
    const { keyspace, store } = this.server
    if (keyspace.state.isReplica) throw new SearchError('TRYAGAIN it is not the primary any more')
    if (!this.map.topology.isUp && !store.bool('cluster-allow-reads-when-down'))
      throw new SearchError('CLUSTERDOWN The cluster is down')
  }
}
