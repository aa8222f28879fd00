/*
 * What all runs have in common: a deployment starts, serves clients through the faults of a plan, and must
 * then heal within a bound. The checkers watch it all the time.
 */

import type { Node } from '../../../server/node/create-node.ts'
import { ALARM } from '../../support/harms.ts'
import { type Done, noteFault } from '../attempts.ts'
import { CopyChecker } from '../checkers/copies.ts'
import type { Tally } from '../checkers/excuses.ts'
import { HistoryChecker } from '../checkers/histories.ts'
import type { Operation } from '../checkers/operation.ts'
import { checkSpread } from '../checkers/spread.ts'
import { Auditor } from '../checkers/values.ts'
import { demand, Violation, violationOf } from '../checkers/violation.ts'
import type { Machine } from '../world/machine.ts'
import { SeededRandom } from '../world/random.ts'
import type { World } from '../world/world.ts'
import type { Appliance } from './appliance.ts'
import type { Fault } from './plan.ts'
import { beginStrain, harmedDisks, isStrain, type Strain, type Subject } from './strains.ts'

/** The longest case: the lineage guard's 20 s, TILT, a failover that times out, and a repair after it. */
const HEALING_MAX_MS = 90_000
/** The init system's delay before it starts a process again. */
export const RESTART_MS = 300
export const QUICK_SCRUB = 'scrub-interval 1'
/** More than two of its passes. */
const SCRUBBED_MS = 3000
const DIGEST_EVERY_MS = 1000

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
  /** Whether the faults may have undone a confirmed change; by default `hasLoss`. */
  readonly mayUndo?: boolean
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
  /** Otherwise the run goes on, so that its own rules show what the clients have suffered. */
  protected endsAtDivergence = false
  protected healedAfterMs = 0
  /** Null unless the deployment has healed. */
  protected ending: Ending | null = null
  private readonly subject: Subject
  private readonly histories = new HistoryChecker()
  private readonly copies: CopyChecker
  private readonly overlooked: Violation[] = []
  private auditor: Auditor | undefined
  private steps = 0

  constructor(subject: Subject, plan: Plan, hooks: Hooks) {
    this.subject = subject
    this.world = subject.world
    this.copies = new CopyChecker(subject)
    this.plan = plan
    this.hooks = hooks
  }

  async outcome(): Promise<Outcome> {
    const { trace, time } = this.world
    const found = await this.violations().catch(error => [violationOf(error)])
    const violations = [...this.copies.violations, ...found]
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

  /** With the rules that all modes share. */
  private async violations(): Promise<Violation[]> {
    const own = await this.toTheEnd()
    const all = [...(this.auditor?.check() ?? []), ...own, ...this.overlooked]
    if (all.length > 0 || this.ending === null) return all
    // A full sync would hide this from all other checks.
    const diverged = this.world.trace.find(tellsOfDivergence)
    demand(diverged === undefined, 'digest', () => diverged!)
    await this.hooks.ended?.(this.ending, this.tally)
    if (this.world.written)
      checkSpread(this.ending.servers, this.ending.mayUndo ?? this.ending.hasLoss, this.tally)
    return []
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
    const isThorough = (++this.steps * this.stepMs) % DIGEST_EVERY_MS === 0
    try {
      for (const server of this.subject.servers) this.histories.look(server, isThorough)
    } catch (error) {
      if (this.endsAtDivergence) throw error
      this.overlooked.push(violationOf(error))
    }
    this.copies.look()
    this.look()
    this.auditor?.look()
  }

  protected async pass(ms: number): Promise<void> {
    for (let passedMs = 0; passedMs < ms; passedMs += this.stepMs) await this.step()
  }

  /** If the plan damages files, these lists are searched for wrong values. */
  protected audit(lists: readonly string[], operations: readonly Operation[]): void {
    const { servers, world } = this.subject
    if (this.plan.faults.some(({ kind }) => kind.startsWith('damage')))
      this.auditor = new Auditor({ lists, operations, servers, world })
  }

  protected strain(kind: Strain, dice: SeededRandom, ms: number): Done {
    return beginStrain(this.subject, kind, dice, ms)
  }

  /** `begin` says what a fault has done. Returns when the last one will have ended. */
  protected schedule<Kind extends string>(
    faults: readonly Fault<Kind | Strain>[],
    begin: (kind: Kind, dice: SeededRandom, ms: number) => Done,
  ): number {
    const { world } = this
    for (const { atMs, kind, ms, dice } of faults) {
      const act = isStrain(kind) ? this.strain.bind(this) : begin
      world.time.after(atMs, () => noteFault(world, kind, act(kind, new SeededRandom(dice), ms), ms))
    }
    return world.time.now + Math.max(0, ...faults.map(({ atMs, ms }) => atMs + ms))
  }

  /** Lets time pass until there is no problem any more. Returns one that stays, where a mode allows that. */
  protected async until(problem: () => string | null): Promise<string | null> {
    for (let waitedMs = 0, wrong = problem(); wrong !== null; waitedMs += this.stepMs, wrong = problem()) {
      demand(waitedMs < this.healingMaxMs, 'healing', () => `after ${waitedMs / 1000} s: ${wrong}`)
      this.attend(waitedMs)
      await this.step()
    }
    return null
  }

  /** The last `until`. Each damaged server then starts once more, so that what is left in its files shows. */
  protected async settle(unrest: () => string | null): Promise<string | null> {
    const scrubs = this.plan.setup.directives.includes(QUICK_SCRUB)
    const harmed = this.subject.servers.filter(({ disk }) => harmedDisks.has(disk))
    if (scrubs && harmed.length > 0) await this.pass(SCRUBBED_MS)
    let wrong = await this.until(unrest)
    for (const server of harmed) {
      if (wrong !== null) break
      this.world.note('*', `${server.host} is killed, to show its files`)
      server.kill()
      this.subject.bootIn(server, 0)
      wrong = await this.until(unrest)
      const alarm = server.log.find(line => line.includes(ALARM))
      if (scrubs && alarm)
        this.overlooked.push(new Violation('scrub', `only a restart of ${server.host} says: ${alarm}`))
    }
    return wrong
  }
}

/** A damaged command may fail before the checksum after it is read. Nothing of such a load is kept. */
function tellsOfDivergence(line: string, at: number, trace: readonly string[]): boolean {
  const cause = line.includes('has diverged') ? trace[at - 1]! : line
  if (!cause.includes('AOF-loading-client')) return /== CRITICAL ==|has diverged/.test(line)
  const host = ` ${line.trim().split(' ')[1]} `
  const ends = [`${host}Damage found in /appendonlydir`, `${host}Ready to accept`]
  return !trace.find((each, i) => i > at && ends.some(end => each.includes(end)))?.includes(ends[0])
}
