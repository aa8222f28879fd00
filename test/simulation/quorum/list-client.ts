/* A client that appends unique elements to a few lists, reads them, and records what it was told and when. */
import { runTask, type Task, waitFor } from '../../../server/scheduler/task.ts'
import type { Append, Operation } from '../checkers/operation.ts'
import { type Appliance, SERVER_PORT } from '../scenarios/appliance.ts'
import { unpadded } from '../scenarios/strains.ts'
import { Caller } from '../world/caller.ts'
import { Life } from '../world/life.ts'
import type { Machine } from '../world/machine.ts'
import { SeededRandom } from '../world/random.ts'
import { SENTINEL_PORT } from '../world/sentinel-machine.ts'

const SMALL_LISTS = ['x', 'y', 'z']
/** It has the large values, and is read only at the end. */
const LARGE_LIST = 'large'
export const LISTS = [...SMALL_LISTS, LARGE_LIST]

export interface Habits {
  /**
   * `sentinels`: asks them after each failure, and no partition affects it. `sticky`: moves beside the server
   * that they name, and stays until that is a replica or gone. `any`: moves beside any server for a while.
   */
  readonly finds: 'sentinels' | 'sticky' | 'any'
  /** The share of appends among its requests. */
  readonly appends: number
  /** The longest time between two requests. */
  readonly pauseMs: number
  readonly optsOut?: boolean
}

/** What a client may use of an appliance. */
export type Reach = Pick<Appliance, 'manners' | 'sentinels' | 'servers' | 'world'>

export class History {
  readonly operations: Operation[] = []
  /** Whether the servers owe the promise of quorum writes for a request that is sent now. */
  isPromised = false
  /** The last append that was acknowledged under the promise. */
  latest: Append | null = null
}

const SENTINEL_TIMEOUT_MS = 100
/** One that ends before the server gives up on a request, and one that ends after. */
const TIMEOUTS_MS = [150, 800]
const IS_PRIMARY = '*3\r\n$6\r\nmaster'

/** The strings in an array reply; none of them may contain a dollar sign. */
export function elementsOf(reply: string): string[] {
  const elements: string[] = []
  for (let header = reply.indexOf('$'); header >= 0;) {
    const start = reply.indexOf('\n', header) + 1
    header = reply.indexOf('$', start)
    elements.push(unpadded(reply.slice(start, header < 0 ? reply.length : header - 2)))
  }
  return elements
}

/**
 * One pipeline, in which the second requests go without a quorum. That must not release the replies to the
 * first. Returns the replies to both.
 */
export function* askSwitching(
  caller: Caller,
  first: string[],
  second: string[],
  timeoutMs: number,
): Task<string[]> {
  const lines = [...first, 'CLIENT QUORUM OFF', ...second, 'CLIENT QUORUM DEFAULT']
  const replies = yield* caller.ask(lines, timeoutMs)
  if (replies[lines.length - 1] !== '+OK') caller.close()
  return replies.slice(0, lines.length - 1).toSpliced(first.length, 1)
}

export class ListClient {
  /** Makes its pauses that many times longer. */
  slowdown = 1
  private readonly appliance: Reach
  private readonly habits: Habits
  private readonly history: History
  private readonly life: Life
  private readonly random: SeededRandom
  private caller: Caller | null = null
  private count = 0

  constructor(appliance: Reach, name: string, habits: Habits, history: History) {
    this.appliance = appliance
    this.habits = habits
    this.history = history
    this.life = new Life(appliance.world.time, name)
    this.random = new SeededRandom(appliance.world.random.below(2 ** 31))
    runTask(this.run())
  }

  /** The outcome of a request that is under way stays unknown. */
  stop(): void {
    this.life.close()
    this.caller?.close()
  }

  private *run(): Task {
    const { appliance, habits, life, random } = this
    for (;;) {
      const server = habits.finds === 'any' ? random.pick(appliance.servers) : yield* this.discover()
      if (server !== undefined) {
        if (habits.finds !== 'sentinels') appliance.world.network.beside.set(life.host, server.host)
        while (yield* this.use(server)) yield* this.sleep()
      }
      yield* this.sleep()
    }
  }

  private *discover(): Task<Machine | undefined> {
    const { sentinels, servers, world } = this.appliance
    const caller = new Caller(world.network, this.life, this.random.pick(sentinels).host, SENTINEL_PORT)
    const [reply = ''] = yield* caller.ask(['SENTINEL GET-MASTER-ADDR-BY-NAME m'], SENTINEL_TIMEOUT_MS)
    caller.close()
    const [named] = elementsOf(reply)
    return servers.find(({ host }) => host === named)
  }

  /** One connection. Returns whether the next one is to go to the same server. */
  private *use(server: Machine): Task<boolean> {
    const { habits, random } = this
    const caller = new Caller(this.appliance.world.network, this.life, server.host, SERVER_PORT)
    this.caller = caller
    const [role] = yield* this.ask(habits.optsOut ? ['ROLE', 'CLIENT QUORUM OFF'] : ['ROLE'])
    const isPrimary = role?.startsWith(IS_PRIMARY) ?? false
    for (let goesOn = isPrimary || habits.finds === 'any'; goesOn && !caller.isClosed;) {
      const served = yield* random.chance(habits.appends) ? this.append(server) : this.read(server)
      goesOn = habits.finds === 'any' ? random.chance(0.9) : served
      yield* this.sleep()
    }
    caller.close()
    return habits.finds === 'sticky' && isPrimary
  }

  /** One append, or two in a pipeline or a transaction. Returns whether all were acknowledged. */
  private *append(server: Machine): Task<boolean> {
    const { history, life, random } = this
    const { manners } = this.appliance
    const usual = random.pick(['single', 'single', 'single', 'pipeline', 'transaction'])
    const form = !this.habits.optsOut && manners.switches() ? 'switch' : usual
    const begun = Array.from({ length: form === 'single' ? 1 : 2 }, () => this.begin())
    const padding = manners.padding()
    if (padding !== '') begun[0] = { ...begun[0]!, list: LARGE_LIST }
    if (form === 'switch') begun[1] = { ...begun[1]!, promised: false }
    const elements = begun.map(() => `${life.host}${this.count++}`)
    const lines = begun.map(({ list }, i) =>
      manners.phrase(`RPUSH ${list} ${elements[i]}${i === 0 ? padding : ''}`),
    )
    const before = termOf(server)
    const leased = history.isPromised
    const replies = yield* form === 'transaction'
      ? this.transact(lines)
      : form === 'switch'
        ? askSwitching(this.caller!, [lines[0]!], [lines[1]!], random.pick(TIMEOUTS_MS))
        : this.ask(lines)
    const term = termOf(server) === before ? before : null
    for (const [i, { client, list, invokedAt, promised }] of begun.entries()) {
      const reply = replies[i]
      const append: Append = {
        kind: 'append',
        client,
        server: server.host,
        list,
        invokedAt,
        completedAt: this.appliance.world.time.now,
        promised,
        element: elements[i]!,
        outcome: reply === undefined ? 'unknown' : reply.startsWith(':') ? 'acknowledged' : 'refused',
        length: reply?.startsWith(':') ? Number(reply.slice(1)) : 0,
        term,
        leased,
      }
      history.operations.push(append)
      if (promised && append.outcome === 'acknowledged') history.latest = append
    }
    return replies[lines.length - 1]?.startsWith(':') ?? false
  }

  /** The reply to each line, which is that of EXEC if it has failed as a whole. */
  private *transact(lines: string[]): Task<string[]> {
    const replies = yield* this.ask(['MULTI', ...lines, 'EXEC'])
    // If MULTI is refused, the lines run on their own.
    if (replies[0] !== '+OK') return replies.slice(1)
    const reply = replies[lines.length + 1]
    if (reply === undefined) return []
    return reply.startsWith('-') ? lines.map(() => reply) : reply.split('\r\n').slice(1)
  }

  /** Returns whether a primary has answered. */
  private *read(server: Machine): Task<boolean> {
    const { client, list, invokedAt, promised } = this.begin()
    const [before, reply, after] = yield* this.ask([
      'ROLE',
      this.appliance.manners.phrase(`LRANGE ${list} 0 -1`),
      'ROLE',
    ])
    if (!reply?.startsWith('*')) return false
    const fromPrimary = before!.startsWith(IS_PRIMARY) && after?.startsWith(IS_PRIMARY) === true
    this.history.operations.push({
      kind: 'read',
      client,
      server: server.host,
      list,
      invokedAt,
      completedAt: this.appliance.world.time.now,
      promised,
      elements: elementsOf(reply),
      fromPrimary,
    })
    return fromPrimary
  }

  private begin(): Pick<Operation, 'client' | 'list' | 'invokedAt' | 'promised'> {
    return {
      client: this.life.host,
      list: this.random.pick(SMALL_LISTS),
      invokedAt: this.appliance.world.time.now,
      promised: this.history.isPromised && !this.habits.optsOut,
    }
  }

  private ask(lines: string[]): Task<string[]> {
    return this.caller!.ask(lines, this.random.pick(TIMEOUTS_MS))
  }

  /** Often the next request follows at once, into what the last one has left unfinished. */
  private sleep(): Task {
    const ms = this.random.chance(0.2) ? 1 : this.random.between(1, this.habits.pauseMs)
    return waitFor(resume => this.life.in(ms * this.slowdown, resume))
  }
}

/** A promotion begins a new replication ID. A proxy has none. */
export function termOf({ node }: Machine): string | null {
  return node?.replication ? `${node.server.runId} ${node.replication.history.id}` : null
}
