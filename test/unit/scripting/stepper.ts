/** Scripts for a server without sockets. A suspended script continues only when the test says so. */
import type { Engine } from '../../../server/engine/engine.ts'

/** Code that is suspended if the clock advances by 100 us at each reading. Its blanks are tabs: one word. */
export const SPIN = 'for i=1,1e6 do end '.replaceAll(' ', '\t')
/** A script that is suspended between its writes. */
export const SLOW = `redis.call('incr','a');redis.call('incr','b');${SPIN}return(redis.call('incr','c'))`

export class Stepper {
  private readonly engine: Engine
  private readonly steps: (() => void)[]

  constructor({ engine, scriptSteps }: { engine: Engine; scriptSteps: (() => void)[] }) {
    this.engine = engine
    engine.server.store.set([['busy-reply-threshold', '5']])
    this.steps = scriptSteps
  }

  /** Runs the suspended script to its end. */
  finish(): void {
    if (this.steps.length === 0) throw new Error('no script is suspended')
    while (this.steps.length > 0) {
      this.steps.shift()!()
      this.engine.endTurn()
    }
  }
}
