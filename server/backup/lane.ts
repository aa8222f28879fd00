/**
 * A lane makes the requests of one task to the store, one after the other. `stop` ends the task at its next
 * wait.
 */
import { faultOfRead } from '../../shared/disk/checked-text.ts'
import type { FileError, OpenFile } from '../../shared/ports/files.ts'
import { type Task, waitFor } from '../scheduler/task.ts'
import type { Turns } from '../scheduler/turns.ts'
import type { Listing } from './ownership.ts'
import { StoreError, type StorePort, type StoreResults, type Verb } from './store.ts'

const RETRY_MIN_MS = 100
const RETRY_MAX_MS = 5000

export class Lane {
  /** Why the step that is being tried again has failed; '' while none is. */
  problem = ''
  private readonly store: StorePort
  private readonly turns: Turns
  private isStopped = false
  private recheck: (() => void) | null = null

  constructor(store: StorePort, turns: Turns) {
    this.store = store
    this.turns = turns
  }

  stop(): void {
    this.isStopped = true
  }

  /** Like `waitFor`, but goes on in a turn, outside scripts, and never after `stop`. */
  wait<T = void>(begin: (resume: (value: T) => void) => void): Task<T> {
    return waitFor<T>(resume =>
      begin(value => this.turns.outsideScript(() => this.isStopped || resume(value))),
    )
  }

  sleep(ms: number): Task {
    return this.wait(resume => this.turns.timers.after(ms, resume))
  }

  /** The condition is looked at now, and at each `tick`. */
  *until(holds: () => boolean): Task {
    while (!holds()) yield* this.wait(resume => (this.recheck = resume))
  }

  tick(): void {
    const { recheck } = this
    this.recheck = null
    recheck?.()
  }

  /** @throws StoreError */
  *ask<V extends Verb>(verb: V, name: string, bytes: Uint8Array | null = null): Task<StoreResults[V]> {
    const result = yield* this.wait<StoreResults[V] | StoreError>(done => this.store(verb, name, bytes, done))
    if (result instanceof StoreError) throw result
    return result
  }

  /** @throws StoreError */
  *follow<T>(listing: Listing<T>): Task<T> {
    let step = listing.next()
    while (!step.done) step = listing.next(yield* this.ask('list', step.value))
    return step.value
  }

  /**
   * Fills `bytes` from a local file, which is `what` in the message. Returns null, or how it is damaged.
   * @throws StoreError
   */
  *read(file: OpenFile, position: number, bytes: Uint8Array, what: string): Task<string | null> {
    for (let filled = 0; filled < bytes.length;) {
      const read = yield* this.wait<number | FileError>(resume =>
        file.read(bytes.subarray(filled), position + filled, (error, n) => resume(error ?? n)),
      )
      if (read === 0) return 'it has become shorter'
      if (typeof read === 'number') filled += read
      else if (faultOfRead(read) !== null) return faultOfRead(read)
      else throw new StoreError(`Cannot read ${what}: ${read.message}`)
    }
    return null
  }

  /** Repeats a step until it throws no StoreError, with pauses that grow up to `pauseMaxMs`. */
  *retrying<T>(step: () => Task<T>, pauseMaxMs = RETRY_MAX_MS): Task<T> {
    for (let pauseMs = RETRY_MIN_MS; ; pauseMs = Math.min(2 * pauseMs, pauseMaxMs)) {
      try {
        const result = yield* step()
        this.problem = ''
        return result
      } catch (error) {
        if (!(error instanceof StoreError)) throw error
        this.problem = error.message
      }
      yield* this.sleep(pauseMs)
    }
  }
}
