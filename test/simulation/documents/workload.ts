/* JSON documents, hashes and the indexes over them, beside the usual clients of a run of any family. */
import { dataDigest } from '../../../server/keyspace/digest.ts'
import type { Node } from '../../../server/node/create-node.ts'
import type { Index } from '../../../server/search/index/index.ts'
import { Pace } from '../../../server/search/steps.ts'
import type { Machine } from '../world/machine.ts'
import { SeededRandom } from '../world/random.ts'
import { Definer, Searcher, Writer } from './clients.ts'
import { History } from './history.ts'
import type { Keeper } from './keepers.ts'
import { INDEXES } from './queries.ts'
import { checkIndexes } from './scan.ts'
import { Verdict } from './verdict.ts'

/** The share of the seeds that have documents. */
const CHANCE = 0.25
/** For the first documents and indexes, before the faults. */
const HEAD_START_MS = 40
const SCAN_EVERY_MS = 150
const SCANS_MAX = 60
const SLOW_STEPS_PER_TICK = 4
/** A slow query pauses as if it had this many times its work. */
const SLOW_WORK = 100

export interface DocumentPlan {
  readonly faults: readonly { readonly kind: string }[]
  /** `slow`: other events happen in the middle of queries, and while an index is built. */
  readonly documents?: 'quick' | 'slow'
}

/** It is drawn apart from the rest of the plan. */
export function withDocuments<Plan extends DocumentPlan & { seed: number }>(plan: Plan): Plan {
  const random = new SeededRandom(plan.seed ^ 0xd0c50000)
  return random.chance(CHANCE) ? { ...plan, documents: random.pick(['quick', 'slow']) } : plan
}

function nextOf(steps: Generator): IteratorResult<unknown> {
  const { isDue } = Pace.prototype
  Pace.prototype.isDue = function (work = 1) {
    return isDue.call(this, SLOW_WORK * work)
  }
  try {
    return steps.next()
  } finally {
    Pace.prototype.isDue = isDue
  }
}

/** Each pause of a query takes a millisecond, and an index is built by a few documents at each tick. */
export function slowDown({ search, turns }: Node): void {
  const { indexes, runner } = search
  const [run, get, slice] = [runner.run.bind(runner), indexes.get.bind(indexes), indexes.slice.bind(indexes)]
  function* delayed(steps) {
    try {
      for (let step = nextOf(steps); ; step = nextOf(steps)) {
        if (step.done) return step.value
        yield typeof step.value === 'function' ? step.value : wake => turns.after(1, wake)
      }
    } finally {
      steps.return()
    }
  }
  function* catchUp(this: Index, fields: number) {
    for (let n = 0; n < 3; n++) yield* this.pause()
    yield* Object.getPrototypeOf(this).catchUp.call(this, fields)
    for (let n = 0; n < 3; n++) yield* this.pause()
  }
  runner.run = (ctx, steps, timeoutMs) => run(ctx, delayed(steps), timeoutMs)
  indexes.get = (...names) => Object.assign(get(...names), { catchUp })
  indexes.slice = () => {
    for (let n = 0; n < SLOW_STEPS_PER_TICK; n++) slice(0)
    return false
  }
}

export class Workload {
  private readonly history = new History()
  private readonly keeper: Keeper
  private readonly plan: DocumentPlan
  private readonly changers: (Writer | Definer)[]
  private readonly searcher: Searcher

  /**
   * Starts the clients, and lets a little time pass. `mayDelete`: whether keys of a shelf are ever deleted.
   */
  constructor(keeper: Keeper, plan: DocumentPlan, mayDelete = (_tag: string) => true) {
    const { history } = this
    const { tags, world } = keeper
    this.keeper = keeper
    this.plan = plan
    const writers = tags.map(tag => new Writer(keeper, history, tag, mayDelete(tag)).start(100 * tags.length))
    this.changers = [...writers, new Definer(keeper, history).start(600)]
    this.searcher = new Searcher(keeper, history).start(100)
    world.onNote.add((_, text) => {
      if (text.startsWith('FAULT')) for (const client of [...this.changers, this.searcher]) client.hurry()
    })
    // A later write would mend what an index has missed.
    for (let n = 1; n <= SCANS_MAX; n++) world.time.after(n * SCAN_EVERY_MS, () => this.scan())
    world.run(HEAD_START_MS)
  }

  stop(): void {
    for (const client of this.changers) client.stop()
  }

  /** After `stop`, while all servers run. Null when they agree, and each has answered for each index. */
  unrest(): string | null {
    const { searcher } = this
    const { servers } = this.keeper
    if (!this.changers.every(({ isStopped }) => isStopped)) return 'a client of the documents hangs'
    const definitions = servers.map(definitionsAt)
    const odd = servers.find((_, at) => `${definitions[at]}` !== `${definitions[0]}`)
    if (odd !== undefined) return `${servers[0]!.host} and ${odd.host} have different indexes`
    const indexes = Object.keys(INDEXES).filter((_, at) => definitions[0]![at] !== undefined)
    searcher.dueSearches ??= new Set(
      servers.flatMap(server => indexes.map((index): [Machine, string] => [server, index])),
    )
    // A drop may have come late.
    for (const due of searcher.dueSearches) if (!indexes.includes(due[1])) searcher.dueSearches.delete(due)
    if (!searcher.isStopped) return `the last searches do not end: ${searcher.lastError}`
    const digests = new Map(servers.map(({ host, node }) => [host, dataDigest(node.server.keyspace)]))
    const behind = servers.find(
      ({ host, node: { replication } }) =>
        replication.isReplica() && digests.get(host) !== digests.get(replication.link.host),
    )
    return behind === undefined ? null : `${behind.host} differs from its primary`
  }

  /** When there is no unrest. */
  check(): void {
    const { keeper, history, plan } = this
    for (const server of keeper.servers) checkIndexes(server, true)
    new Verdict(keeper, history, fault => plan.faults.some(({ kind }) => kind === fault)).check()
  }

  private scan(): void {
    const { servers, world } = this.keeper
    const server = world.random.pick(servers)
    if (server.isReady && !server.node.server.loading) checkIndexes(server, false)
  }
}

function definitionsAt({ node }: Machine): (string | undefined)[] {
  return Object.keys(INDEXES).map(index => node.server.metadata.get('index', index))
}
