/** The number of syncs that are under way on a disk. Threads share it by passing its `memory`. */
export class SyncCount {
  readonly memory: SharedArrayBuffer
  private readonly cell: Int32Array

  constructor(memory: SharedArrayBuffer = new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)) {
    this.memory = memory
    this.cell = new Int32Array(memory)
  }

  get value(): number {
    return Atomics.load(this.cell, 0)
  }

  /** Counts a sync that blocks. */
  during(sync: () => void): void {
    Atomics.add(this.cell, 0, 1)
    try {
      sync()
    } finally {
      Atomics.sub(this.cell, 0, 1)
    }
  }

  /** Counts a sync from now until the returned callback, which calls `done`. */
  until<T>(done: (result: T) => void): (result: T) => void {
    Atomics.add(this.cell, 0, 1)
    return result => {
      Atomics.sub(this.cell, 0, 1)
      done(result)
    }
  }
}
