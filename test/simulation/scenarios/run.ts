/*
 * What all runs have in common: a deployment starts, serves clients through the faults of a plan, and must
 * then heal within a bound. The checkers watch it all the time.
 */

import type { Node } from '../../../server/node/create-node.ts'
import { type Done, noteFault } from '../attempts.ts'
import type { Tally } from '../checkers/excuses.ts'
import type { Operation } from '../checkers/operation.ts'
import { demand, type Violation, violationOf } from '../checkers/violation.ts'
import type { Machine } from '../world/machine.ts'
import { SeededRandom } from '../world/random.ts'
import type { World } from '../world/world.ts'
import type { Appliance } from './appliance.ts'
import type { Fault } from './plan.ts'

/** The longest case: the lineage guard's 20 s, TILT, a failover that times out, and a repair after it. */
const HEALING_MAX_MS = 90_000
/** The init system's delay before it starts a process again. */
export const RESTART_MS = 300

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

/** What the clients of a run were told, and what the lists are when it has healed. */
export interface Ending {
  /** Those that share a history in the backups. */
  readonly servers: readonly Machine[]
  readonly operations?: readonly Operation[]
  readonly lists?: ReadonlyMap<string, readonly string[]>
  readonly strings?: readonly [key: string, value: string][]
  /** Whether an earlier moment may have writes that are gone. */
  readonly hasLoss: boolean
}

/** Called with each process of each server, so that a test can break it or switch one of its rules off. */
export interface Hooks {
  /** The node exists and has not started. */
  created?(node: Node, server: Machine): void
  /** It has loaded its data. */
  ready?(server: Machine, appliance: Appliance): void
  /** All other rules have held. It may throw a violation. */
  ended?(ending: Ending, tally: Tally): Promise<void>
}

export abstract class Run<Plan> {
  protected readonly world: World
  protected readonly plan: Plan
  protected readonly hooks: Hooks
  protected readonly tally: Tally = {}
  protected stepMs = 100
  protected healingMaxMs = HEALING_MAX_MS
  protected healedAfterMs = 0
  /** Null unless the deployment has healed. */
  protected ending: Ending | null = null

  constructor(world: World, plan: Plan, hooks: Hooks) {
    this.world = world
    this.plan = plan
    this.hooks = hooks
  }

  async outcome(): Promise<Outcome> {
    const { trace, time } = this.world
    const violations = await this.toTheEnd().catch(error => [violationOf(error)])
    if (violations.length === 0 && this.ending !== null)
      await this.hooks.ended?.(this.ending, this.tally).catch(error => violations.push(violationOf(error)))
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
  protected abstract toTheEnd(): Promise<Violation[]>
  protected abstract acknowledged(): number
  /** The checkers' turn, after each step. */
  protected abstract look(): void

  /** The operator's turn, when a problem has lasted this long. */
  protected attend(_waitedMs: number): void {}

  protected async step(): Promise<void> {
    await this.world.pass(this.stepMs)
    this.look()
  }

  /** `begin` says what a fault has done. Returns when the last one will have ended. */
  protected schedule<Kind extends string>(
    faults: readonly Fault<Kind>[],
    begin: (kind: Kind, dice: SeededRandom, ms: number) => Done,
  ): number {
    const { world } = this
    for (const { atMs, kind, ms, dice } of faults)
      world.time.after(atMs, () => noteFault(world, kind, begin(kind, new SeededRandom(dice), ms), ms))
    return world.time.now + Math.max(0, ...faults.map(({ atMs, ms }) => atMs + ms))
  }

  /** Lets time pass until there is no problem any more. */
  protected async until(problem: () => string | null): Promise<void> {
    for (let waitedMs = 0, wrong = problem(); wrong !== null; waitedMs += this.stepMs, wrong = problem()) {
      demand(waitedMs < this.healingMaxMs, 'healing', () => `after ${waitedMs / 1000} s: ${wrong}`)
      this.attend(waitedMs)
      await this.step()
    }
  }
}
