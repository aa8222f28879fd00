/**
 * The runner of all jobs. A job is a plan over a survey: the runner surveys, plans, has the result judged,
 * takes one step, and begins again. So a job needs no memory, a second run finishes an interrupted one, and
 * a dry run is the real one up to its first step.
 */
import { jobName } from '../../../shared/journal/job-name.ts'
import type { Target } from '../connect/target.ts'
import { Connections } from '../deployment/connections.ts'
import type { Cluster, Contact, Deployment, Shard, Site } from '../deployment/model.ts'
import { type Scope, survey, surveyCluster, surveySite } from '../deployment/survey.ts'
import { nowMs, randomHex } from '../io/ports.ts'
import { warn } from '../output/output.ts'
import { Patience, refuseAborted, type WaitOptions } from './patience.ts'

export interface OperationOptions extends WaitOptions {
  /** The words of the command. The nodes tell such a job as one event, and raise no alarm for its work. */
  readonly title?: string | undefined
  readonly dryRun?: boolean | undefined
  /** Where surveys begin, in place of the target's addresses. Some may be dead. */
  readonly seeds?: readonly Contact[] | undefined
  /** In a cluster, the shard that is meant. */
  readonly shardIn?: (cluster: Cluster) => Shard
  /** Gets losses and risks, which also a user who has asked for quiet must hear. */
  readonly warn?: (line: string) => void
  readonly progress?: (done: number, total: number) => void
}

export interface Step {
  /** A sentence in the imperative. */
  readonly what: string
  /** Under `carryOut` it only begins its work, and may return a text that says what it waits for. */
  take(): Promise<unknown>
}

export interface Plan<T> {
  /** All that are left. */
  readonly steps: readonly Step[]
  /** Counts when no step is left, and in a dry run. */
  readonly result: T
  /**
   * Judges the state that the steps would leave, before the first of them. Returns notes for the user.
   * @throws Refusal
   */
  check?(): Promise<readonly string[]>
  /** What earlier steps must still bring about before the next one, or before the end. No dry run asks. */
  settle?(): Promise<string | null> | string | null
}

export function operate<T>(
  target: Target,
  options: OperationOptions,
  work: (op: Operation) => Promise<T>,
): Promise<T> {
  const { title, dryRun } = options
  const clientName = title === undefined || dryRun ? undefined : jobName(title, randomHex(4))
  return Connections.with(target, connections => work(new Operation(connections, options)), { clientName })
}

export class Operation extends Patience {
  readonly connections: Connections
  readonly options: OperationOptions
  readonly dryRun: boolean
  readonly tell: (line: string) => void
  readonly warn: (line: string) => void
  /** Whether there has been anything to do. */
  hasPlanned = false
  private readonly warned = new Set<string>()
  private readonly orders = new Map<string, number>()

  constructor(connections: Connections, options: OperationOptions) {
    super(options)
    this.connections = connections
    this.options = options
    this.dryRun = options.dryRun ?? false
    this.tell = options.tell ?? (() => {})
    this.warn = options.warn ?? warn
  }

  get target(): Target {
    return this.connections.target
  }

  /** For a step that `carryOut` may take again and again. */
  warnOnce(line: string): void {
    if (!this.warned.has(line)) this.warn(line)
    this.warned.add(line)
  }

  /** For a job inside of this one, over the same connections. */
  within(options: OperationOptions): Operation {
    return new Operation(this.connections, { ...this.options, ...options })
  }

  survey(scope?: Scope): Promise<Deployment> {
    return survey(this.connections, { seeds: this.options.seeds, ...scope })
  }

  /** The first survey settles which of the sentinels' primaries is meant. */
  async site(scope?: Scope): Promise<Site> {
    const site = await surveySite(this.connections, { seeds: this.options.seeds, ...scope })
    this.connections.target = { ...this.target, name: site.name ?? undefined }
    return site
  }

  cluster(scope?: Scope): Promise<Cluster> {
    return surveyCluster(this.connections, scope)
  }

  async shard(scope?: Scope): Promise<Shard> {
    const { shardIn } = this.options
    return shardIn === undefined ? this.site(scope) : shardIn(await this.cluster())
  }

  /** An error reply is a `Refused`. */
  ask<T>(...request: Parameters<Connections['ask']>): Promise<T> {
    return this.connections.ask<T>(...request)
  }

  /** The text of the error reply, or null if there is another reply. */
  async errorOf(member: Contact, ...words: string[]): Promise<string | null> {
    return (await this.connections.session(member)).errorOf(...words)
  }

  /** Gives an order, unless the same was accepted so recently that it may still be at work. */
  async order(what: string, give: () => Promise<unknown>): Promise<void> {
    if (nowMs() < (this.orders.get(what) ?? Number.NEGATIVE_INFINITY)) return
    await give()
    this.orders.set(what, nowMs() + this.target.timeoutMs)
  }

  /** @param plan may instead say what it waits for; any Mistake that is not Fatal is waited out too */
  async carryOut<Seen, T>(
    look: () => Promise<Seen>,
    plan: (now: Seen, hasBegun: boolean) => Promise<Plan<T> | string> | Plan<T> | string,
    options?: WaitOptions,
  ): Promise<T> {
    let isChecked = false
    const last = await this.until(async () => {
      const planned = await plan(await look(), isChecked)
      if (typeof planned === 'string') return planned
      const [step] = planned.steps
      if (step !== undefined && !isChecked) {
        this.announce(planned.steps, await planned.check?.())
        isChecked = true
      }
      if (this.dryRun) return planned
      const lack = await planned.settle?.()
      if (lack || step === undefined) return lack || planned
      refuseAborted(this.options.signal)
      if (this.advance(step.what)) this.tell(step.what)
      const awaited = await step.take()
      return typeof awaited === 'string' ? awaited : `this step has had no effect yet: ${step.what}`
    }, options)
    return last.result
  }

  /** For steps that no later survey could derive again. Each is taken once, and a Mistake ends the job. */
  async perform(steps: readonly Step[], notes?: readonly string[]): Promise<void> {
    if (steps.length > 0) this.announce(steps, notes)
    for (const step of this.dryRun ? [] : steps) {
      refuseAborted(this.options.signal)
      this.tell(step.what)
      await step.take()
    }
  }

  private announce(steps: readonly Step[], notes: readonly string[] = []): void {
    this.hasPlanned = true
    const numbered = steps.map(({ what }, at) => `  ${at + 1}. ${what}`)
    for (const line of ['The plan:', ...numbered, ...notes]) this.tell(line)
  }
}
