/**
 * The query engine as the rest of a node knows it (docs/internals/search.md). Nearly all of its code is
 * loaded with the first index or command, so files outside this folder import only types from what `code.ts`
 * exports.
 */

import type { Args } from '../../shared/resp/args.ts'
import type { ServerContext } from '../engine/context.ts'
import type { Engine } from '../engine/engine.ts'
import type { Server } from '../engine/server.ts'
import type { Pieces } from '../rdb/search/graph-field.ts'
import type { Patterns } from '../values/json/pattern.ts'
import type * as Code from './code.ts'
import { SearchError } from './error.ts'
import { Runner, type Timing } from './runner.ts'
import type { Answer, Task } from './steps.ts'
import { isReplayed, SEARCH_KINDS, store } from './stored.ts'
import type { Languages } from './text/language.ts'
import { allowedKeys, Visibility } from './visibility.ts'

/** Loads code, once for each process. */
export interface SearchPort {
  loadCode(): typeof Code
  loadLanguages(): Languages
}

/** Registers background work, and returns the function that asks for its slices. */
type AddWork = (work: { slice(budgetUs: number): boolean; eager?: boolean }) => () => void

export class Search {
  /** Calls of commands that read an index. */
  queries = 0
  readonly runner: Runner
  private readonly engine: Engine
  private readonly server: Server
  private readonly port: SearchPort
  private readonly patterns: Patterns
  private readonly wake: () => void
  private loaded: Code.Indexes | null = null
  private running: Code.Aggregations | null = null
  private temporaries: Code.Temporaries | null = null

  constructor(engine: Engine, port: SearchPort, patterns: Patterns, addWork: AddWork) {
    const { server } = engine
    this.engine = engine
    this.server = server
    this.port = port
    this.patterns = patterns
    this.runner = new Runner(engine)
    this.runner.onWork = addWork({ slice: budgetUs => this.runner.slice(budgetUs), eager: true })
    this.wake = addWork({ slice: budgetUs => this.indexes.slice(budgetUs) })
    server.metadata.listen('index', (names, isWhole) => this.indexes.follow(names, isWhole))
    server.onResetStats.push(() => {
      this.queries = this.runner.timeouts = 0
    })
  }

  get code(): typeof Code {
    return this.port.loadCode()
  }

  get indexes(): Code.Indexes {
    return (this.loaded ??= new this.code.Indexes(
      this.server,
      this.port.loadLanguages,
      this.patterns,
      this.wake,
    ))
  }

  get catalog(): Code.Catalog {
    return new this.code.Catalog(this.server, this.indexes)
  }

  get aggregations(): Code.Aggregations {
    return (this.running ??= new this.code.Aggregations(this.server, this.indexes.held))
  }

  /** The usable indexes. Loads no code. */
  list(): Code.Index[] {
    return this.loaded?.all ?? []
  }

  get defaultDialect(): number {
    return this.server.store.number('search-default-dialect')
  }

  *saveGraphs(): Pieces {
    for (const index of this.list()) yield* index.saveGraphs()
  }

  /** The pieces of one file, for the indexes of the data that is being loaded. */
  offerGraphs(pieces: readonly Buffer[]): void {
    if (pieces.length > 0) this.indexes.offerGraphs(pieces)
  }

  /** Called at each tick. */
  cron(): void {
    this.loaded?.handOutGraphs()
    if (this.loaded?.hasWork) this.wake()
    this.running?.cron()
    if (this.loaded?.temporary.length)
      (this.temporaries ??= new this.code.Temporaries(this.engine, this.loaded)).cron()
  }

  visibility(ctx: ServerContext, args: Args): Visibility {
    return new Visibility(this.server.keyspace, allowedKeys(ctx, args, 'read'))
  }

  /** Runs `work`, and replies if it throws a SearchError. */
  attempt(ctx: ServerContext, work: () => void): void {
    try {
      work()
    } catch (error) {
      if (!(error instanceof SearchError)) throw error
      ctx.reply.error(error.message)
    }
  }

  /** Runs the steps of a command and replies, maybe after it has returned: so they must not keep `ctx`. */
  run(ctx: ServerContext, steps: Task<Answer>, timing: Timing = { timeoutMs: null }): void {
    this.queries++
    this.runner.run(ctx, steps, timing)
  }

  /** As in Redis, flushing database 0 drops all definitions. A writable replica's own flush keeps them. */
  dropAll(): void {
    const { server } = this
    if (server.keyspace.state.isReplica && !isReplayed(server)) return
    for (const kind of SEARCH_KINDS.toReversed())
      for (const [name] of server.metadata.entries(kind)) store(server, kind, name, null)
  }
}
