/* A writer for each shelf, a client that changes the indexes, and one that searches at any server. */
import { runTask, type Task, waitFor } from '../../../server/scheduler/task.ts'
import { objectOf, parsed } from '../../unit/commands/search/search-room.ts'
import { termOf } from '../quorum/list-client.ts'
import { SERVER_PORT } from '../scenarios/appliance.ts'
import { Caller } from '../world/caller.ts'
import { Life } from '../world/life.ts'
import type { Machine } from '../world/machine.ts'
import { SeededRandom } from '../world/random.ts'
import type { History, Request } from './history.ts'
import type { Keeper } from './keepers.ts'
import {
  definitionLine,
  INDEXES,
  QUERIES,
  type Query,
  queryLine,
  type Row,
  STAGES,
  TEXT_QUERY,
} from './queries.ts'
import { drawChange, stock } from './shelf.ts'

/** One that ends before a server gives up on a request, and one that ends after. */
const TIMEOUTS_MS = [300, 2500]
/** After a fault a client sends this many requests in quick succession. */
const BURST = 5
const BURST_PAUSE_MS = 6
/** A long wait is no reason for a long history: pauses grow with each of these. */
const TIRING_MS = 5000
/** The index was not as the client thought. */
const OTHER_STAGE = /^-(Index already exists|Duplicate field|Unknown index name)/i
/** After any other error a change of an index may have happened. */
const NOT_RUN = /^-(READONLY|OOM|NOREPLICAS|LOADING|MISCONF)/

abstract class Client {
  isStopped = false
  protected readonly keeper: Keeper
  protected readonly history: History
  protected readonly random: SeededRandom
  private readonly life: Life
  private readonly callers = new Map<Machine, Caller>()
  private stops = false
  private burst = BURST
  private resume: () => void = () => {}

  constructor(keeper: Keeper, history: History) {
    this.keeper = keeper
    this.history = history
    this.random = new SeededRandom(keeper.world.random.below(2 ** 31))
    this.life = new Life(keeper.world.time, 'documents')
  }

  /** `pauseMs`: the longest time between two requests, at first. */
  start(pauseMs: number): this {
    runTask(this.run(pauseMs))
    return this
  }

  hurry(): void {
    this.burst = BURST
    this.resume()
  }

  stop(): void {
    this.stops = true
    this.resume()
  }

  protected abstract act(): Task

  protected ask(server: Machine, lines: readonly string[]): Task<string[]> {
    if (this.callers.get(server)?.isClosed !== false)
      this.callers.set(server, new Caller(this.keeper.world.network, this.life, server.host, SERVER_PORT))
    return this.callers.get(server)!.ask(lines, this.random.pick(TIMEOUTS_MS))
  }

  /** `ask`, with what the history keeps of each request. */
  protected *timed(server: Machine, lines: readonly string[]): Task<[Request, string[]]> {
    const { keeper } = this
    const { time } = keeper.world
    const termNow = () => (server.isReady && !server.node.replication.isReplica() ? termOf(server) : null)
    const [host, sentAt, wasPromised, before] = [server.host, time.now, keeper.isPromised(), termNow()]
    const replies = yield* this.ask(server, lines)
    const [isPromised, term] = [wasPromised && keeper.isPromised(), termNow() === before ? before : null]
    return [{ host, sentAt, endedAt: time.now, isPromised, term }, replies]
  }

  protected serverFor(tag: string, chanceOfAny: number): Machine {
    const { keeper, random } = this
    const primaries = keeper.primariesOf(tag)
    return random.pick(primaries.length === 0 || random.chance(chanceOfAny) ? keeper.servers : primaries)
  }

  private *run(pauseMs: number): Task {
    const { time } = this.keeper.world
    for (const start = time.now; !this.stops;) {
      yield* this.act()
      const mostMs = this.burst-- > 0 ? BURST_PAUSE_MS : pauseMs * Math.ceil((time.now - start) / TIRING_MS)
      if (!this.stops) yield* this.pause(this.random.between(1, mostMs))
    }
    for (const caller of this.callers.values()) caller.close()
    this.isStopped = true
  }

  private pause(ms: number): Task {
    return waitFor(done => {
      const timer = this.life.after(ms, () => this.resume())
      this.resume = () => {
        this.resume = () => {}
        timer.cancel()
        done()
      }
    })
  }
}

export class Writer extends Client {
  private readonly tag: string
  private readonly mayDelete: boolean
  private count = 0
  private isStocked = false
  /** After ASK: the node that it has named, and the dice that draw a change of the same keys again. */
  private asked: { readonly server: Machine; readonly dice: SeededRandom } | undefined

  constructor(keeper: Keeper, history: History, tag: string, mayDelete: boolean) {
    super(keeper, history)
    this.tag = tag
    this.mayDelete = mayDelete
  }

  protected *act(): Task {
    const { asked, keeper, tag } = this
    const server = asked?.server ?? this.serverFor(tag, 0.1)
    this.asked = undefined
    // If MULTI is refused, the lines of a pipeline run on their own.
    const opening = asked === undefined ? ['MULTI'] : ['ASKING', 'MULTI']
    if ((yield* this.ask(server, opening))[opening.length - 1] !== '+OK') return
    const n = this.count++
    const random = asked?.dice ?? this.random
    const dice = random.copy()
    const change = this.isStocked ? drawChange(random, tag, n, this.mayDelete) : stock(tag, n)
    const witness = keeper.witness(tag, server)
    const lines = [witness.line, ...change.lines, 'EXEC']
    const [request, replies] = yield* this.timed(server, lines)
    const reply = replies[lines.length - 1]
    const outcome = reply === undefined ? 'unknown' : reply.startsWith('-') ? 'refused' : 'acknowledged'
    witness.end(outcome, Number(/^\*\d+\r\n:(\d+)/.exec(reply ?? '')?.[1] ?? 0))
    this.history.writes.push({ ...request, ...change, tag, witness, outcome })
    this.isStocked ||= outcome === 'acknowledged'
    const named = /^-ASK \d+ (.*):/.exec(replies.find(each => each.startsWith('-')) ?? '')?.[1]
    const target = keeper.servers.find(({ host }) => host === named)
    this.asked = target && { server: target, dice }
  }
}

export class Definer extends Client {
  /** By index: how many stages it has had. */
  private readonly stages = new Map(Object.keys(INDEXES).map(index => [index, 0]))

  protected *act(): Task {
    const { history, keeper, random, stages } = this
    const missing = stages.keys().find(index => stages.get(index)! % STAGES.length === 0)
    const index = missing ?? random.pick([...stages.keys(), 'spare', 'spare'])
    const stage = STAGES[stages.get(index)! % STAGES.length]!
    const n = history.definitions.length
    const server = this.serverFor(random.pick(keeper.tags), keeper.isCluster ? 0.4 : 0.1)
    const [request, [reply = '']] = yield* this.timed(server, [definitionLine(stage, index, n)])
    const isRefused = OTHER_STAGE.test(reply) || NOT_RUN.test(reply)
    const outcome = reply === '+OK' ? 'acknowledged' : isRefused ? 'refused' : 'unknown'
    history.definitions.push({ ...request, index, mark: stage === 'DROPINDEX' ? null : n, outcome })
    keeper.world.note('documents', `${request.host} FT.${stage} ${index} (${n}): ${reply || 'no reply'}`)
    if (reply === '+OK' || OTHER_STAGE.test(reply)) stages.set(index, stages.get(index)! + 1)
  }
}

export class Searcher extends Client {
  /** The last searches of a run, each of which is repeated until it succeeds; null before. */
  dueSearches: Set<[Machine, index: string]> | null = null
  lastError = ''

  protected *act(): Task {
    const { dueSearches, keeper, random } = this
    if (dueSearches === null) {
      const server = this.serverFor(random.pick(keeper.tags), 0.5)
      yield* this.search(server, random.pick(Object.keys(INDEXES)), random.pick([...QUERIES, TEXT_QUERY]))
      return
    }
    for (const due of dueSearches) if (yield* this.search(...due, QUERIES[0]!)) dueSearches.delete(due)
    if (dueSearches.size === 0) this.stop()
  }

  /** Returns whether it has got results. */
  private *search(server: Machine, index: string, query: Query): Task<boolean> {
    const isAggregation = this.random.chance(0.25)
    const line = queryLine(index, query, isAggregation)
    const before = this.heldFor(server)
    const [request, [reply = 'no reply']] = yield* this.timed(server, [line])
    if (!reply.startsWith('*')) {
      this.lastError = `${request.host} answers ${line} with ${reply}`
      return false
    }
    const [total, ...items] = parsed(`${reply}\r\n`)
    const rows: Row[] = isAggregation
      ? items.map(objectOf).map(({ __key, n }) => [__key, Number(n)])
      : items.flatMap((key, at) => (at % 2 === 0 ? [[key, Number(items[at + 1][1])]] : []))
    const held = before.intersection(this.heldFor(server))
    this.history.searches.push({ ...request, line, index, query, total, rows, held })
    return true
  }

  private heldFor(asked: Machine): Set<string> {
    const { keeper } = this
    const idsOf = (tag: string): string[] => {
      const servers = keeper.isCluster ? keeper.primariesOf(tag) : [asked].filter(({ isReady }) => isReady)
      const [first, ...others] = servers.map(({ node }) => new Set(keeper.idsAt(node, tag)))
      return [...(first ?? [])].filter(id => others.every(other => other.has(id)))
    }
    return new Set(keeper.tags.flatMap(idsOf))
  }
}
