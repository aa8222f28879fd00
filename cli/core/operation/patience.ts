/** The one way in which the tools wait: they look again and again, for as long as something comes further. */

import { attempt, sentence } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'
import { nowMs, sleep } from '../io/ports.ts'
import { Fatal } from './refusal.ts'

export const WAIT_SECONDS = 60
const POLL_MS_MIN = 5
const POLL_MS_MAX = 250
const REPORT_MS = 2000

export interface WaitOptions {
  /** How long there may be no progress. */
  readonly waitMs?: number | undefined
  /** The longest pause between two looks. */
  readonly pollMs?: number | undefined
  /** Ends the wait before its next look. */
  readonly signal?: AbortSignal | undefined
  /** A Mistake of a look ends the wait, even if it is not Fatal. */
  readonly strict?: boolean | undefined
  readonly tell?: ((line: string) => void) | undefined
  /** The message of the failure, from the sentence that says what is still lacking. */
  readonly gaveUp?: ((lack: string) => string) | undefined
}

/** A text says what is still lacking, with figures that change in parentheses. All else is the result. */
type Look<T> = () => Promise<T | string>

export class Patience {
  private readonly defaults: WaitOptions
  private readonly marks = new Map<string, number>()
  private advancedMs = nowMs()

  constructor(defaults: WaitOptions) {
    this.defaults = defaults
  }

  renew(): void {
    this.advancedMs = nowMs()
  }

  /** Only what is new or has come further renews the patience, so going in circles ends. */
  advance(what: string, mark = 0): boolean {
    if (mark <= (this.marks.get(what) ?? -1)) return false
    this.marks.set(what, mark)
    this.renew()
    return true
  }

  async until<T>(look: Look<T>, options: WaitOptions = {}): Promise<T> {
    const { signal, strict, tell, gaveUp = unfinished, ...times } = { ...this.defaults, ...options }
    const { waitMs = WAIT_SECONDS * 1000, pollMs = POLL_MS_MAX } = times
    const beganMs = nowMs()
    let told = { lack: '', atMs: beganMs }
    let last = ''
    let pauseMs = POLL_MS_MIN
    for (;;) {
      refuseAborted(signal)
      const result = await attempt(look())
      if (typeof result !== 'string' && !(result instanceof Mistake)) return result
      if (result instanceof Fatal || (strict && result instanceof Mistake)) throw result
      const lack = sentence(typeof result === 'string' ? result : (result as Mistake).message)
      const atMs = nowMs()
      if (atMs - Math.max(beganMs, this.advancedMs) > waitMs) throw new Fatal(gaveUp(lack))
      const lasts = withoutFigures(lack) === withoutFigures(last)
      if (lasts && pauseMs === pollMs && lack !== told.lack && atMs - told.atMs >= REPORT_MS) {
        tell?.(`  Waiting: ${lack}`)
        told = { lack, atMs }
      }
      last = lack
      pauseMs = lasts ? Math.min(pollMs, Math.ceil(1.5 * pauseMs)) : POLL_MS_MIN
      await sleep(pauseMs)
    }
  }
}

/** A wait outside of any operation. */
export function until<T>(look: Look<T>, options: WaitOptions): Promise<T> {
  return new Patience(options).until(look)
}

export function refuseAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted) throw new Fatal('Interrupted.')
}

function unfinished(lack: string): string {
  return `This is not finished: ${lack} The same command continues it.`
}

function withoutFigures(lack: string): string {
  return lack.replace(/\(.*\)/, '')
}
