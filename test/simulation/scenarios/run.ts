/*
 * What all runs have in common: an appliance starts, serves clients through the faults of a plan, and must
 * then heal within a bound. The checkers watch it all the time.
 */

import type { Node } from '../../../server/node/create-node.ts'
import { type Done, noteFault } from '../attempts.ts'
import type { Tally } from '../checkers/excuses.ts'
import type { Operation } from '../checkers/operation.ts'
import { SentinelChecker } from '../checkers/sentinels.ts'
import { demand, type Violation, violationOf } from '../checkers/violation.ts'
import type { Machine } from '../world/machine.ts'
import { SeededRandom } from '../world/random.ts'
import { SentinelMachine } from '../world/sentinel-machine.ts'
import type { World } from '../world/world.ts'
import type { Appliance } from './appliance.ts'
import { intervene } from './operator.ts'
import type { Fault } from './plan.ts'
import { beginStrain, isStrain, type Strain } from './strains.ts'

/** The longest case: the lineage guard's 20 s, TILT, a failover that times out, and a repair after it. */
const HEALING_MAX_MS = 90_000
/** The init system's delay before it starts a process again. */
const RESTART_MS = 300

export interface Outcome {
  /** Null if all rules held. A crash of the code breaks the rule `crash`. */
  readonly violation: Violation | null
  /** All the rules that are broken, as far as the run has come. */
  readonly broken: readonly string[]
  readonly trace: readonly string[]
  readonly virtualMs: number
  /** From the end of the last fault until the appliance was whole. */
  readonly healedAfterMs: number
  readonly acknowledged: number
  readonly tally: Tally
}

/** What the clients of a run with quorum writes were told, and what the lists are when it has healed. */
export interface Ending {
  readonly world: World
  readonly servers: readonly Machine[]
  readonly operations: readonly Operation[]
  readonly lists: ReadonlyMap<string, readonly string[]>
  readonly hasLoss: boolean
}

/** Called with each process of each server, so that a test can break it or switch one of its rules off. */
export interface Hooks {
  /** The node exists and has not started. */
  created?(node: Node, server: Machine): void
  /** It has loaded its data. */
  ready?(server: Machine, appliance: Appliance): void
  ended?(ending: Ending): void
}

export abstract class Run {
  readonly appliance: Appliance
  protected readonly votes = new SentinelChecker()
  protected readonly tally: Tally = {}
  protected healedAfterMs = 0
  protected readonly hooks: Hooks

  constructor(appliance: Appliance, hooks: Hooks) {
    const { votes } = this
    this.appliance = appliance
    this.hooks = hooks
    for (const sentinel of appliance.sentinels) {
      sentinel.onStart = () => votes.restarted(sentinel)
      sentinel.onStep = actions => votes.stepped(sentinel, actions)
    }
    appliance.onWipe = host => host instanceof SentinelMachine && votes.replaced(host)
    for (const server of appliance.servers) this.supervise(server)
  }

  outcome(): Outcome {
    const { trace, time } = this.appliance.world
    let violations: Violation[]
    try {
      violations = this.toTheEnd()
    } catch (error) {
      violations = [violationOf(error)]
    }
    return {
      violation: violations[0] ?? null,
      broken: [...new Set(violations.map(({ rule }) => rule))],
      trace,
      virtualMs: time.now,
      healedAfterMs: this.healedAfterMs,
      acknowledged: this.acknowledged(),
      tally: this.tally,
    }
  }

  /** Throws a violation that ends the run; returns those that are found after it. */
  protected abstract toTheEnd(): Violation[]
  protected abstract acknowledged(): number
  /** A server has loaded its data. */
  protected abstract started(server: Machine): void
  /** Lets a little time pass. */
  protected abstract step(): void

  /** Whether the operator looks for a reason to step in, at a step after a problem has lasted this long. */
  protected isOperatorsTurn(waitedMs: number): boolean {
    return waitedMs > HEALING_MAX_MS / 2
  }

  protected supervise(server: Machine): void {
    const { appliance, hooks } = this
    server.onCreate = node => hooks.created?.(node, server)
    server.onReady = () => {
      this.started(server)
      hooks.ready?.(server, appliance)
    }
    server.onExit = () => appliance.bootIn(server, RESTART_MS)
  }

  /** `begin` says what a fault has done. Returns when the last one will have ended. */
  protected schedule<Kind extends string>(
    faults: readonly Fault<Kind | Strain>[],
    begin: (kind: Kind, dice: SeededRandom, ms: number) => Done,
  ): number {
    const { world } = this.appliance
    for (const { atMs, kind, ms, dice } of faults) {
      world.time.after(atMs, () => {
        const random = new SeededRandom(dice)
        const done = isStrain(kind) ? beginStrain(this.appliance, kind, random, ms) : begin(kind, random, ms)
        noteFault(world, kind, done, ms)
      })
    }
    return world.time.now + Math.max(0, ...faults.map(({ atMs, ms }) => atMs + ms))
  }

  /** Lets time pass until there is no problem any more. */
  protected await(problem: () => string | null): void {
    const { time } = this.appliance.world
    const start = time.now
    for (let wrong = problem(); wrong !== null; wrong = problem()) {
      demand(time.now < start + HEALING_MAX_MS, 'healing', () => `after ${HEALING_MAX_MS / 1000} s: ${wrong}`)
      if (this.isOperatorsTurn(time.now - start)) intervene(this.appliance, this.tally)
      this.step()
    }
  }
}
