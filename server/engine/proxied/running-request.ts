/** Which request of a proxy is running, in memory that the watchdog's thread reads too. */
import { STUCK } from '../../../shared/replication/hello.ts'

const [TAG, NUMBER, IS_FATAL] = [0, 1, 2]

export class RunningRequest {
  readonly cells: Float64Array

  constructor(cells: Float64Array = new Float64Array(new SharedArrayBuffer(24))) {
    this.cells = cells
  }

  /** As the busy signal has it; null if there is none. */
  get name(): string | null {
    const { cells } = this
    return cells[TAG] === 0 ? null : `${STUCK}${cells[TAG]}:${cells[NUMBER]}`
  }

  /** It has thrown, and the process is about to end. */
  get isFatal(): boolean {
    return this.cells[IS_FATAL] === 1
  }

  begin(tag: number, number: number): void {
    this.cells[TAG] = tag
    this.cells[NUMBER] = number
  }

  end(): void {
    this.cells[TAG] = 0
  }

  fail(): void {
    this.cells[IS_FATAL] = 1
  }
}
