/*
 * One run: an appliance starts, serves clients through the faults of a plan, and must then heal within a
 * bound. The checkers watch it all the time.
 */

import { difference, illness } from '../checkers/health.ts'
import { HistoryChecker } from '../checkers/histories.ts'
import { journalOf } from '../checkers/journal.ts'
import { PromiseChecker } from '../checkers/promises.ts'
import { SentinelChecker } from '../checkers/sentinels.ts'
import { demand, Violation } from '../checkers/violation.ts'
import type { Machine } from '../world/machine.ts'
import { SeededRandom } from '../world/random.ts'
import { SentinelMachine } from '../world/sentinel-machine.ts'
import { Appliance } from './appliance.ts'
import { Application } from './application.ts'
import { FAULTS } from './faults.ts'
import { intervene } from './operator.ts'
import { isPlanned, type Plan } from './plan.ts'

const STEP_MS = 100
const STEPS_PER_DIGEST = 10
/** The longest case: the lineage guard's 20 s, TILT, a failover that times out, and a repair after it. */
const HEALING_MAX_MS = 90_000
/** The init system's delay before it starts a process again. */
const RESTART_MS = 300

export interface Outcome {
  /** Null if all rules held. A crash of the code breaks the rule `crash`. */
  readonly violation: Violation | null
  readonly trace: readonly string[]
  readonly virtualMs: number
  /** From the end of the last fault until the appliance was whole. */
  readonly healedAfterMs: number
  readonly acknowledged: number
}

/** Called with each server process once it has loaded its data; the tests of the checkers break it. */
export type Sabotage = (server: Machine, appliance: Appliance) => void

export function runPlan(plan: Plan, sabotage: Sabotage = () => {}): Outcome {
  const run = new Run(plan, sabotage)
  const { trace, time } = run.appliance.world
  let violation: Violation | null = null
  try {
    run.toTheEnd()
  } catch (error) {
    violation = error instanceof Violation ? error : new Violation('crash', String((error as Error).stack))
  }
  const acknowledged = run.promises.writes.filter(({ outcome }) => outcome === 'acknowledged').length
  return { violation, trace, virtualMs: time.now, healedAfterMs: run.healedAfterMs, acknowledged }
}

class Run {
  readonly appliance: Appliance
  readonly promises: PromiseChecker
  healedAfterMs = 0
  private readonly plan: Plan
  private readonly histories = new HistoryChecker()
  private steps = 0

  constructor(plan: Plan, sabotage: Sabotage) {
    const appliance = new Appliance(plan)
    const votes = new SentinelChecker()
    this.plan = plan
    this.appliance = appliance
    this.promises = new PromiseChecker(appliance)
    for (const sentinel of appliance.sentinels) {
      sentinel.onStart = () => votes.restarted(sentinel)
      sentinel.onStep = actions => votes.stepped(sentinel, actions)
    }
    appliance.onWipe = host => host instanceof SentinelMachine && votes.replaced(host)
    for (const server of appliance.servers) {
      server.onReady = () => {
        const {
          replication,
          server: { store },
        } = server.node
        this.promises.started(server)
        replication.onRole.push(() => {
          if (!replication.isReplica())
            votes.promoted({ host: server.host, priority: store.number('replica-priority') })
        })
        sabotage(server, appliance)
      }
      server.onExit = () => appliance.bootIn(server, RESTART_MS)
    }
  }

  toTheEnd(): void {
    const { appliance, plan, promises } = this
    const { world } = appliance
    for (const server of appliance.servers) appliance.bootIn(server, world.random.between(0, 20))
    for (const sentinel of appliance.sentinels) appliance.bootIn(sentinel, world.random.between(200, 250))
    this.await(() => illness(appliance))
    const applications = ['a', 'b'].map(name => new Application(appliance, name, promises))
    const end = this.schedule()
    while (world.time.now <= end) this.step()
    world.note('*', 'the faults have ended')
    const before = promises.writes.length
    const served = (): boolean =>
      promises.writes.slice(before).some(({ outcome }) => outcome === 'acknowledged')
    this.await(() => illness(appliance) ?? (served() ? null : 'no write is acknowledged'))
    this.healedAfterMs = world.time.now - end
    for (const application of applications) application.stopping = true
    const busy = (): string | null => (applications.every(({ stopped }) => stopped) ? null : 'a client hangs')
    this.await(() => busy() ?? illness(appliance) ?? difference(appliance))
    promises.finish(journalOf(appliance.primaries[0]!), isPlanned(plan))
  }

  /** Returns when the last fault will have ended. */
  private schedule(): number {
    const { world } = this.appliance
    for (const { atMs, kind, ms, dice } of this.plan.faults) {
      world.time.after(atMs, () => {
        world.note(
          '*',
          `FAULT ${kind}: ${FAULTS[kind].begin(this.appliance, new SeededRandom(dice), ms)} (${ms} ms)`,
        )
      })
    }
    return world.time.now + Math.max(0, ...this.plan.faults.map(({ atMs, ms }) => atMs + ms))
  }

  private await(problem: () => string | null): void {
    const { time } = this.appliance.world
    const deadline = time.now + HEALING_MAX_MS
    for (let wrong = problem(); wrong !== null; wrong = problem()) {
      demand(time.now < deadline, 'healing', () => `after ${HEALING_MAX_MS / 1000} s: ${wrong}`)
      if (deadline - time.now < HEALING_MAX_MS / 2) intervene(this.appliance)
      this.step()
    }
  }

  private step(): void {
    this.appliance.world.run(STEP_MS)
    const thorough = ++this.steps % STEPS_PER_DIGEST === 0
    for (const server of this.appliance.servers) {
      this.histories.look(server, thorough)
      this.promises.look(server)
    }
  }
}
