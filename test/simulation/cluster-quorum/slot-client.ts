/* A cluster client that appends unique elements to one list, reads it, and records what it was told and when. */
import { runTask, type Task, waitFor } from '../../../server/scheduler/task.ts'
import type { Operation } from '../checkers/operation.ts'
import { PORT, type Shards } from '../cluster/shards.ts'
import { askSwitching, elementsOf } from '../quorum/list-client.ts'
import { Caller } from '../world/caller.ts'
import { Life } from '../world/life.ts'
import type { Machine } from '../world/machine.ts'
import { SeededRandom } from '../world/random.ts'

export interface Habits {
  /** The share of appends among its requests. */
  readonly appends: number
  /** The longest time between two requests. */
  readonly pauseMs: number
  /** It stays with a node until that redirects it or is gone. Otherwise it tries any after each failure. */
  readonly isSticky?: boolean
  readonly readsReplicas?: boolean
}

export class Journal {
  readonly operations: Operation[] = []
  /** The number of slot migrations that have begun: a primary may get a slot back without an election. */
  moves = 0
}

/** One that ends before the server gives up on a request, and one that ends after. */
const TIMEOUTS_MS = [150, 1200]
const STICKY_FAILURES_MAX = 8

/** In the same slot. It has the large values, and is read only at the end. */
export function largeListOf(list: string): string {
  return `{${list}}large`
}

export class SlotClient {
  /** Makes its pauses that many times longer. */
  slowdown = 1
  private readonly shards: Shards
  private readonly list: string
  private readonly habits: Habits
  private readonly journal: Journal
  private readonly life: Life
  private readonly random: SeededRandom
  private readonly callers = new Map<Machine, Caller>()
  private count = 0
  private isStopping = false
  isStopped = false

  constructor(shards: Shards, name: string, list: string, habits: Habits, journal: Journal) {
    this.shards = shards
    this.list = list
    this.habits = habits
    this.journal = journal
    this.life = new Life(shards.world.time, name)
    this.random = new SeededRandom(shards.world.random.below(2 ** 31))
    runTask(this.run())
  }

  stop(): void {
    this.isStopping = true
  }

  private *run(): Task {
    const { habits, life, random, shards } = this
    const named = (reply: string): Machine | undefined =>
      shards.servers.find(({ host }) => reply.endsWith(` ${host}:${PORT}`))
    let server = random.pick(shards.servers)
    for (let failures = 0; !this.isStopping;) {
      const isAppend = random.chance(habits.appends)
      const padding = isAppend ? shards.manners.padding() : null
      let reply = yield* this.request(server, padding, false)
      // ASK is about one key, so the same request follows.
      if (reply.startsWith('-ASK')) reply = yield* this.request(named(reply) ?? server, padding, true)
      else if (reply.startsWith('-MOVED')) server = named(reply) ?? random.pick(shards.servers)
      const hasFailed = !/^([:*]|-MOVED)/.test(reply)
      failures = hasFailed ? failures + 1 : 0
      const isBored = habits.readsReplicas && random.chance(0.3)
      if (isBored || failures > (habits.isSticky ? STICKY_FAILURES_MAX : 0))
        server = random.pick(shards.servers)
      // Often the next request follows at once, into what the last one has left unfinished.
      const ms = random.chance(0.3) || reply.startsWith('-MOVED') ? 1 : random.between(1, habits.pauseMs)
      yield* waitFor(resume => life.in(ms * this.slowdown, resume))
    }
    for (const caller of this.callers.values()) caller.close()
    this.isStopped = true
  }

  /** Appends an element with that padding, or for null reads. Returns the reply, or '' if there is none. */
  private *request(server: Machine, padding: string | null, isAsking: boolean): Task<string> {
    const { habits, journal, life, random } = this
    const { manners } = this.shards
    const { network, time } = this.shards.world
    if (this.callers.get(server)?.isClosed !== false)
      this.callers.set(server, new Caller(network, life, server.host, PORT))
    const isAppend = padding !== null
    const list = padding ? largeListOf(this.list) : this.list
    // The second goes without a quorum.
    const count = isAppend ? (manners.switches() ? 2 : 1) : 0
    const elements = Array.from({ length: count }, () => `${life.host}.${this.count++}`)
    const before = [...(habits.readsReplicas ? ['READONLY'] : []), ...(isAsking ? ['ASKING'] : [])]
    const lines = [
      ...before,
      manners.phrase(isAppend ? `RPUSH ${list} ${elements[0]}${padding}` : `LRANGE ${list} 0 -1`),
    ]
    const [invokedAt, term] = [time.now, this.termOf(server)]
    const [caller, timeoutMs] = [this.callers.get(server)!, random.pick(TIMEOUTS_MS)]
    const all = yield* count < 2
      ? caller.ask(lines, timeoutMs)
      : askSwitching(caller, lines, [`RPUSH ${list} ${elements[1]}`], timeoutMs)
    const replies = all.slice(before.length)
    const request = { client: life.host, server: server.host, list, invokedAt, completedAt: time.now }
    for (const [at, element] of elements.entries()) {
      const reply = replies[at] ?? ''
      journal.operations.push({
        ...request,
        kind: 'append',
        promised: at === 0,
        element,
        outcome: reply === '' ? 'unknown' : reply.startsWith(':') ? 'acknowledged' : 'refused',
        length: reply.startsWith(':') ? Number(reply.slice(1)) : 0,
        term: this.termOf(server) === term ? term : null,
      })
    }
    const [reply = ''] = replies
    if (!isAppend && reply.startsWith('*')) {
      const fromPrimary = !habits.readsReplicas
      journal.operations.push({
        ...request,
        kind: 'read',
        promised: true,
        elements: elementsOf(reply),
        fromPrimary,
      })
    }
    return reply
  }

  private termOf({ node }: Machine): string {
    return `${node.server.runId} ${node.replication.history.id} ${this.journal.moves}`
  }
}
