/**
 * Runs the aggregations of a server, and keeps those with a cursor between their replies. A cursor is a
 * paused pipeline: it holds what SORTBY and GROUPBY have gathered, and otherwise reads the index as it goes.
 */
import type { Clock } from '../../../shared/ports/clock.ts'
import type { Server } from '../../engine/server.ts'
import { SearchError } from '../error.ts'
import type { Index } from '../index/index.ts'
import type { Answer, Steps, Task } from '../steps.ts'
import { Budget, type HeldMemory, SMALL_BYTES } from './budget.ts'
import { bytesOfNames, writeRows } from './reply.ts'
import type { Aggregation } from './request.ts'
import { pull } from './rows.ts'
import type { Flow, Run } from './stages.ts'
import { bytesOf, type Row } from './value.ts'

const UNLIMITED = 2 ** 31
const CURSORS_MAX = 1024
/** What a cursor counts for beyond its request, plan and rows: the documents that it has seen. */
const CURSOR_BYTES = SMALL_BYTES

/** Makes the rows of the reply. */
export type Begin = (run: Run) => Task<Flow>

interface Cursor {
  readonly id: number
  readonly index: Index
  readonly request: Aggregation
  readonly owner: string
  readonly run: Run
  readonly flow: Flow
  /** COUNT stays for later reads. */
  count: number
  /** Monotonic ms; infinite while it is being read. */
  expiresAt: number
}

/** The first rows. The others are only counted. */
function* capped(rows: Flow, run: Run, most: number): Flow {
  let seen = 0
  for (const row of rows) yield row !== undefined && ++seen > most ? undefined : row
  run.total ??= seen
}

/** The rows from the last to the first. They leave the list and the budget. */
function* handedOut(rows: Row[], { budget }: Run): Flow {
  for (let row = rows.pop(); row !== undefined; row = rows.pop()) {
    budget.take(-bytesOf(row))
    yield row
  }
}

export class Aggregations {
  private readonly server: Server
  private readonly held: HeldMemory
  private readonly cursors = new Map<number, Cursor>()

  constructor(server: Server, held: HeldMemory) {
    this.held = held
    this.server = server
  }

  get clock(): Clock {
    return this.server.parts.clock
  }

  /** The greatest LIMIT of a command. */
  resultsMax(command: 'search' | 'aggregate'): number {
    const most = this.server.store.number(`search-max-${command}-results`)
    return most < 0 || most >= UNLIMITED ? Infinity : most
  }

  /** Its budget must be disposed of. */
  newRun(): Run {
    return { budget: new Budget(this.held), random: this.server.random, total: null, pause: undefined }
  }

  *answer(index: Index, request: Aggregation, user: string, begin: Begin): Task<Answer> {
    using cleanup = new DisposableStack()
    const run = this.newRun()
    cleanup.use(run.budget)
    run.budget.take(request.bytes)
    const owner = this.ownerOf(user)
    const flow = yield* begin(run)
    if (request.cursor === null) {
      const { rows } = yield* pull(capped(flow, run, this.resultsMax('aggregate')), run)
      run.budget.expectRoom(bytesOfNames(request, rows.length))
      return reply => writeRows(reply, request, rows, run.total!)
    }
    const cursor = this.add(index, request, owner, run, flow)
    cleanup.move()
    return yield* this.next(cursor)
  }

  /** Makes a cursor of each list of rows, or none at all, and returns their IDs. */
  keep(index: Index, request: Aggregation, owner: string, lists: readonly (readonly Row[])[]): number[] {
    using cleanup = new DisposableStack()
    const ids = lists.map(rows => {
      const run = this.newRun()
      cleanup.use(run.budget)
      run.budget.take(rows.reduce((sum, row) => sum + bytesOf(row), request.bytes))
      const cursor = this.add(index, request, owner, run, handedOut(rows.toReversed(), run))
      cleanup.defer(() => this.close(cursor))
      return cursor.id
    })
    cleanup.move()
    return ids
  }

  private add(index: Index, request: Aggregation, owner: string, run: Run, flow: Flow): Cursor {
    if (this.cursors.size >= CURSORS_MAX)
      throw new SearchError(`ERR There may be at most ${CURSORS_MAX} cursors`)
    run.budget.take(CURSOR_BYTES)
    const { count, idleMs } = request.cursor!
    const cursor = {
      id: this.newId(),
      index,
      request,
      owner,
      run,
      flow,
      count,
      expiresAt: this.now() + idleMs,
    }
    this.cursors.set(cursor.id, cursor)
    return cursor
  }

  /** FT.CURSOR READ; a `count` of 0 keeps the last one. */
  read(
    index: Index,
    id: number,
    user: string,
    count: number,
  ): { steps: Steps<Answer>; timeoutMs: number | null } {
    const cursor = this.find(index, id, user)
    if (cursor === undefined) throw new SearchError(`Cursor not found, id: ${id}`)
    cursor.count = count || cursor.count
    return { steps: this.next(cursor), timeoutMs: cursor.request.query.options.timeoutMs }
  }

  /** FT.CURSOR DEL. */
  delete(index: Index, id: number, user: string): void {
    const cursor = this.find(index, id, user)
    if (cursor === undefined) throw new SearchError('Cursor does not exist')
    this.close(cursor)
  }

  /** For FT.INFO. */
  statistics(index: Index): Map<string, number> {
    const all = [...this.cursors.values()]
    return new Map([
      ['global_idle', all.filter(({ expiresAt }) => expiresAt !== Infinity).length],
      ['global_total', all.length],
      ['index_capacity', CURSORS_MAX],
      ['index_total', all.filter(cursor => cursor.index === index).length],
    ])
  }

  /** Returns the number of cursors that it has closed. */
  cron(): number {
    const { size } = this.cursors
    const now = this.now()
    for (const cursor of this.cursors.values())
      if (cursor.expiresAt <= now || (cursor.index.isDropped && cursor.expiresAt !== Infinity))
        this.close(cursor)
    return size - this.cursors.size
  }

  /** After an error or a lost client some rows are gone, so the cursor is closed too. */
  private *next(cursor: Cursor): Steps<Answer> {
    const { flow, run, request, count } = cursor
    let hasMore = false
    cursor.expiresAt = Infinity
    try {
      const { rows, bytes } = yield* pull(flow, run, count)
      run.budget.expectRoom(bytesOfNames(request, rows.length))
      run.budget.take(-bytes)
      hasMore = rows.length === count
      // As in Redis, a reply counts the rows that were read for it, and SORTBY reads all for the first.
      const last = request.stages.findLast(stage => stage.does === 'group' || stage.does === 'arrange')
      const total = last?.does === 'arrange' && last.keys.length > 0 ? (run.total ?? 0) : rows.length
      run.total = null
      return reply => {
        reply.array(2)
        writeRows(reply, request, rows, total)
        reply.integer(hasMore ? cursor.id : 0)
      }
    } finally {
      if (hasMore) cursor.expiresAt = this.now() + request.cursor!.idleMs
      else this.close(cursor)
    }
  }

  private find(index: Index, id: number, user: string): Cursor | undefined {
    const cursor = this.cursors.get(id)
    const isIdle = cursor !== undefined && cursor.expiresAt !== Infinity && cursor.expiresAt > this.now()
    return isIdle && cursor.index === index && cursor.owner === this.ownerOf(user) ? cursor : undefined
  }

  /** A cursor has rows that one user could read when it began: new key patterns end it. */
  ownerOf(user: string): string {
    const selectors = this.server.host.users.get(user)?.selectors ?? []
    return JSON.stringify([user, ...selectors.map(selector => selector.describeKeys())])
  }

  private close({ id, run }: Cursor): void {
    this.cursors.delete(id)
    run.budget[Symbol.dispose]()
  }

  /** Random, so that a client which comes back to another server does not find a stranger's cursor. */
  private newId(): number {
    const id = 1 + this.server.random.below(2 ** 31 - 1)
    return this.cursors.has(id) ? this.newId() : id
  }

  private now(): number {
    return this.server.keyspace.state.steadyNow
  }
}
