/** Work that may take long is a generator, which pauses every few tens of microseconds (`runner.ts`). */
import type { ReplyWriter } from '../../shared/resp/reply-writer.ts'

/** Ends a step that has worked on the index instead of the query: it does not count for the timeout. */
export const UNTIMED = 'untimed'
/** The same, for a query whose TIMEOUT limits how long it waits, whoever works meanwhile. */
export const WAITING = 'waiting'

/** The error of a query that has run out of time. Among its warnings, it ends the search for matches. */
export const TIMED_OUT = 'Timeout limit was reached'

/** Other commands may run during a pause, so nothing that was read from the arena is valid after it. */
export type Pause = undefined | typeof UNTIMED | typeof WAITING

export type Steps<Result> = Generator<Pause, Result, void>

/** Ends a step after which a command waits for something else, which calls `wake` once, and not at once. */
type Sleep = (wake: () => void) => void

/** Steps that may also sleep, if their client may wait. */
export type Task<Result> = Generator<Pause | Sleep, Result, void>

/** Writes a reply from data that it owns. */
export type Answer = (reply: ReplyWriter) => void

/** Steps that end with the answer which writes their result. */
export function* answering<Result>(
  steps: Steps<Result>,
  write: (reply: ReplyWriter, result: Result) => void,
): Steps<Answer> {
  const result = yield* steps
  return reply => write(reply, result)
}

/** The work of a step. One unit is a look at a short document, or at a word of the dictionary. */
const STEP_WORK = 512

/** Counts work, and says when a pause is due. */
export class Pace {
  private work = 0

  spend(work: number): void {
    this.work += work
  }

  /** True once for each step's work. */
  isDue(work = 1): boolean {
    if ((this.work += work) < STEP_WORK) return false
    this.work = 0
    return true
  }
}
