/**
 * Wakes a thread that sleeps in its event loop. Ringing costs a system call only if the thread does sleep, so
 * a busy thread is told nothing, and an idle one uses no processor time.
 */

const AWAKE = 0
const ASLEEP = 1

/** The memory of a bell: one cache line. */
export function bellMemory(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(64))
}

export class Bell {
  private readonly state: Int32Array

  constructor(memory: Int32Array) {
    this.state = memory
  }

  /** Any thread calls it, after it has made the work visible. */
  ring(): void {
    if (Atomics.compareExchange(this.state, 0, ASLEEP, AWAKE) === ASLEEP) Atomics.notify(this.state, 0)
  }

  /**
   * The owner calls it. Returns false if there is work already. Otherwise `wake` is called once, after the
   * next `ring`; this does not keep the event loop alive.
   */
  sleep(hasWork: () => boolean, wake: () => void): boolean {
    const { state } = this
    // First this, then the look: work that the look misses finds the thread asleep.
    Atomics.store(state, 0, ASLEEP)
    const waiting = hasWork() ? null : Atomics.waitAsync(state, 0, ASLEEP)
    if (waiting?.async) {
      void waiting.value.then(wake)
      return true
    }
    Atomics.store(state, 0, AWAKE)
    return false
  }
}
