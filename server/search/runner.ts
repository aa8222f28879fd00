/**
 * Runs the steps of commands. Most end within the command. After a millisecond the client waits instead, and
 * its steps take turns with other background work. A transaction or script cannot wait, so there only the
 * timeout ends them.
 */
import { latin1 } from '../../shared/bytes/text.ts'
import type { Client } from '../../shared/client/client.ts'
import type { ConfigStore } from '../../shared/config/store.ts'
import type { ServerContext } from '../engine/context.ts'
import type { Engine } from '../engine/engine.ts'
import { Wait } from '../engine/waiting/wait.ts'
import { Captured } from '../scripting/captured.ts'
import { SearchError } from './error.ts'
import { type Answer, type Task, TIMED_OUT, UNTIMED, WAITING } from './steps.ts'

const IN_COMMAND_US = 1000
/** The least time in which a query that is cut short may sort and load what it has found. */
const FINISH_US = 500_000
/** A late reply passes through a string. */
const REPLY_BYTES_MAX = 500 * 2 ** 20

/** What decides how a command's time ends. */
export interface Timing {
  /** The query's TIMEOUT, 0 for no limit; null for `search-timeout`. */
  readonly timeoutMs: number | null
  /** Given if the command can reply with a part of its results. */
  readonly warnings?: Set<string> | undefined
  /** A cursor that ended early would look complete. */
  readonly hasCursor?: boolean
}

class Job extends Wait {
  spentUs = 0
  /** When it began to wait for its index. */
  waitsSinceUs: number | null = null
  isForgotten = false
  readonly steps: Task<Answer>
  /** For its own work, not for the time in which others are served. */
  workMaxUs: number
  readonly waitMaxUs: number
  /** Null unless it may still be cut short. */
  private warnings: Set<string> | null

  constructor(client: Client, steps: Task<Answer>, timing: Timing, store: ConfigStore) {
    super(client, Number.POSITIVE_INFINITY)
    const { timeoutMs, warnings = null, hasCursor } = timing
    this.warnings = store.text('search-on-timeout') === 'fail' || hasCursor ? null : warnings
    this.steps = steps
    this.workMaxUs = 1000 * ((timeoutMs ?? store.number('search-timeout')) || Number.POSITIVE_INFINITY)
    // Applications search right after FT.CREATE, and a few hundred vectors can take longer than the default.
    this.waitMaxUs = 1000 * (timeoutMs || Number.POSITIVE_INFINITY)
  }

  /** At its timeout: has it reply with what it has found. False if it must fail. */
  cutShort(): boolean {
    if (this.warnings === null) return false
    this.warnings.add(TIMED_OUT)
    this.warnings = null
    this.workMaxUs = this.spentUs + Math.max(this.workMaxUs, FINISH_US)
    return true
  }

  timeoutReply(): string {
    return `-${TIMED_OUT}\r\n`
  }

  /** Steps that have not ended run their `finally` blocks. */
  forget(): void {
    this.isForgotten = true
    this.steps.return(() => {})
  }
}

export class Runner {
  /** Asks for slices. */
  onWork: () => void = () => {}
  timeouts = 0
  private readonly engine: Engine
  private readonly jobs: Job[] = []
  private captured: Captured | null = null

  constructor(engine: Engine) {
    this.engine = engine
  }

  run(ctx: ServerContext, steps: Task<Answer>, timing: Timing): void {
    const job = new Job(ctx.client, steps, timing, this.engine.server.store)
    const outcome = this.advance(job, ctx.mayWait() ? IN_COMMAND_US : Number.POSITIVE_INFINITY)
    if (outcome === null) {
      this.engine.waiting.begin(job)
      return this.onWork()
    }
    job.forget()
    if (outcome instanceof SearchError) ctx.reply.error(outcome.message)
    else outcome(ctx.reply)
  }

  /** Gives the next job a slice; true while any is left. */
  slice(budgetUs: number): boolean {
    const job = this.jobs.shift()
    if (job !== undefined && !job.isForgotten) {
      const outcome = this.advance(job, budgetUs)
      if (outcome instanceof SearchError) this.engine.waiting.fail(job, withoutLineEnds(outcome.message))
      else if (outcome !== null) this.answer(job, outcome)
    }
    return this.jobs.length > 0
  }

  private queue(job: Job): void {
    this.jobs.push(job)
    this.onWork()
  }

  /** Null if it will go on later. Without a budget everybody waits, so all steps count for the timeout. */
  private advance(job: Job, budgetUs: number): Answer | SearchError | null {
    const { clock } = this.engine.server.parts
    let now = clock.monotonicUs()
    try {
      for (const until = now + budgetUs; now < until;) {
        const step = job.steps.next()
        if (step.done) return step.value
        const before = now
        now = clock.monotonicUs()
        const waitedUs = step.value === WAITING ? now - (job.waitsSinceUs ??= now) : 0
        const isOwn = step.value !== UNTIMED && step.value !== WAITING
        if (isOwn || budgetUs === Number.POSITIVE_INFINITY) job.spentUs += now - before
        if (typeof step.value === 'function') {
          step.value(() => this.queue(job))
          return null
        }
        if (job.spentUs <= job.workMaxUs && waitedUs <= job.waitMaxUs) continue
        if (step.value !== WAITING && job.cutShort()) continue
        this.timeouts++
        return new SearchError(step.value === WAITING ? `${TIMED_OUT}: the index is being built` : TIMED_OUT)
      }
    } catch (error) {
      if (error instanceof SearchError) return error
      throw error
    }
    this.jobs.push(job)
    return null
  }

  private answer(job: Job, answer: Answer): void {
    const { server, waiting } = this.engine
    const captured = (this.captured ??= new Captured())
    const { bytes, length } = captured.take(server.reply, job.client.resp3, () => answer(server.reply))
    captured.end(0)
    if (length >= 0 && length <= REPLY_BYTES_MAX) waiting.finish(job, latin1(bytes, 0, length))
    else waiting.fail(job, `ERR The reply would have more than ${REPLY_BYTES_MAX} bytes`)
  }
}

function withoutLineEnds(text: string): string {
  return text.replace(/[\r\n]/g, ' ')
}
