/* The files of a process on the simulator's disk, whose calls in the background wait for the test. */
import { attempt } from '../../../shared/disk/attempt.ts'
import { FileError, type Result } from '../../../shared/ports/files.ts'
import { VirtualClock } from '../../simulation/world/clock.ts'
import { type CallKind, VirtualDisk, VirtualFiles } from '../../simulation/world/disk.ts'
import { Life } from '../../simulation/world/life.ts'
import { SeededRandom } from '../../simulation/world/random.ts'

export class SteppedFiles extends VirtualFiles {
  private readonly calls: { kind: CallKind; make(): void }[] = []

  constructor(disk = new VirtualDisk(SeededRandom.fromState(1))) {
    super(disk, new Life(new VirtualClock(), 'server'))
  }

  override later<T>(call: () => T, done: Result<T>, kind: CallKind = 'write'): void {
    const make = (): void => {
      const result = attempt(call)
      done(result instanceof FileError ? result : null, result as T)
    }
    this.calls.push({ kind, make })
  }

  override isSyncing(): boolean {
    return this.calls.some(({ kind }) => kind === 'sync')
  }

  get idle(): boolean {
    return this.calls.length === 0
  }

  /** Makes the call that has waited longest, if any. */
  step(): void {
    this.calls.shift()?.make()
  }
}
