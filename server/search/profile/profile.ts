/** The figures of FT.PROFILE. Times are those of the query's own steps, without the pauses between them. */
import type { Clock } from '../../../shared/ports/clock.ts'
import type { Query } from '../query/tree.ts'
import { ClauseCounts, type Figures } from './clause-counts.ts'

interface Meter {
  readonly type: string
  rows: number
  us: number
}

/** For steps that only make a plan. No rows pass them. */
export const PLANNING = 'Plan'
export const CLAUSES = 'Iterators profile'

export class Profile {
  /** Null on a node that only merges. */
  private clauses: ClauseCounts | null = null
  private planningUs = 0
  private readonly clock: Clock
  private readonly parsingUs: number
  private readonly meters: Meter[] = []
  private readonly branches = new Map<string, Profile>()
  private running: Meter | null = null
  private sinceUs = 0

  constructor(clock: Clock, parsingUs: number) {
    this.clock = clock
    this.parsingUs = parsingUs
  }

  /** For one of the queries of FT.HYBRID. */
  branch(name: string): Profile {
    return this.branches.getOrInsert(name, new Profile(this.clock, this.parsingUs))
  }

  /** The query to run in its place. What the running meter has when its plan is made, was planning. */
  watch(query: Query): Query {
    const clauses = (this.clauses = new ClauseCounts(query, this.clock))
    const onClause: Query['onClause'] = (node, clause) => {
      clauses.watch(node, clause)
      if (node !== query.root) return
      const meter = this.switchTo(this.running)!
      this.planningUs = meter.us
      meter.us = 0
    }
    return { ...query, onClause }
  }

  /** See `metered`. */
  meter<Step, Result>(type: string, steps: Generator<Step, Result>): Generator<Step, Result> {
    const meter = { type, rows: 0, us: 0 }
    this.meters.push(meter)
    return this.measure(meter, steps)
  }

  /** Adds to the last meter the rows that its steps do not yield. */
  count(rows: number): void {
    this.meters.at(-1)!.rows += rows
  }

  figures(): Record<string, Figures> {
    if (this.branches.size > 0)
      return Object.fromEntries(this.branches.entries().map(([name, each]) => [name, each.figures()]))
    const { meters, parsingUs, planningUs, clauses } = this
    return {
      'Total profile time': meters.reduce((sum, { us }) => sum + us, parsingUs + planningUs) / 1000,
      'Parsing time': parsingUs / 1000,
      'Workers queue time': 0,
      'Pipeline creation time': planningUs / 1000,
      Warning: clauses?.query.warnings.size ? [...clauses.query.warnings] : ['None'],
      ...(clauses && { [CLAUSES]: clauses.figures() }),
      'Result processors profile': meters
        .filter(({ type }) => type !== PLANNING)
        .map(({ type, us, rows }) => ({ Type: type, Time: us / 1000, 'Results processed': rows })),
    }
  }

  private *measure<Step, Result>(meter: Meter, steps: Generator<Step, Result>): Generator<Step, Result> {
    using _ = steps
    for (;;) {
      const outer = this.switchTo(meter)
      const step = steps.next()
      this.switchTo(outer)
      if (step.done) return step.value
      if (typeof step.value === 'object') meter.rows++
      yield step.value
    }
  }

  /** A stage pulls from the one before it, whose time is not its own. */
  private switchTo(next: Meter | null): Meter | null {
    const { running } = this
    const nowUs = this.clock.monotonicUs()
    if (running !== null) running.us += nowUs - this.sinceUs
    this.running = next
    this.sinceUs = nowUs
    return running
  }
}

/** The same steps. A profile gets their time, and the number of rows that they yield. */
export function metered<Step, Result>(
  profile: Profile | undefined,
  type: string,
  steps: Generator<Step, Result>,
): Generator<Step, Result> {
  return profile?.meter(type, steps) ?? steps
}
