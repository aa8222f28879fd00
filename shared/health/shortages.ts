/**
 * When a resource counts as short. A shortage ends only well beyond the point where it began, so that a
 * figure that hovers at a threshold makes one condition and not hundreds.
 */
import type { CpuShares, DiskSpace } from '../ports/process.ts'
import type { Finding } from './checkup.ts'
import type { OwnCode } from './own-conditions.ts'
import { percent, size } from './words.ts'

type Findings = Generator<Finding, void>

const FULL_BYTES = 2 ** 20
/** Of a small disk, no more than this is asked for as a reserve. */
const RESERVE_SHARE = 0.1

/** What a process wants to be free on a disk, in bytes. */
export interface DiskNeed {
  readonly reserve: number
  /** The next copy of the data. Half as much again is asked for, so that it still fits after the warning. */
  readonly snapshot: number
}

/** Volumes are often of one size. One disk is measured twice, and may be written to in between. */
export function isSameDisk(a: DiskSpace | null, b: DiskSpace | null): boolean {
  return a !== null && a.total === b?.total && Math.abs(a.free - b.free) <= a.total / 100
}

export class Shortages {
  private readonly holding = new Set<OwnCode>()

  holds(code: OwnCode, begins: boolean, lasts: boolean): boolean {
    if (begins) this.holding.add(code)
    else if (!lasts) this.holding.delete(code)
    return this.holding.has(code)
  }

  /** Whether `share` of a limit has reached `threshold`, and not fallen five points below it since. */
  isNear(code: OwnCode, share: number, threshold: number): boolean {
    return this.holds(code, share >= threshold, share >= threshold - 0.05)
  }

  /** @param isSaving a snapshot is being written, and has taken some of its room already */
  *ofDisk(code: OwnCode, disk: DiskSpace | null | undefined, need: DiskNeed, isSaving = false): Findings {
    if (!disk) return
    const { free, path, total } = disk
    const reserve = Math.min(need.reserve, RESERVE_SHARE * total)
    const wanted = reserve + 1.5 * need.snapshot
    const least = Math.min(FULL_BYTES, reserve / 4)
    const isLow = this.holds(code, free < (isSaving ? reserve : wanted), free < 1.2 * wanted)
    const isFull = code === 'disk-low' && this.holds('disk-full', free < least, free < 2 * least)
    if (!isLow) return
    const next = need.snapshot < FULL_BYTES ? '' : ` and a snapshot takes up to ${size(need.snapshot)}`
    yield {
      code: isFull ? 'disk-full' : code,
      detail: `${path} has ${size(free)} of ${size(total)} free${next}`,
    }
  }

  /** A thread is starved if it waits for a tenth of the time, and for longer than it runs. */
  *ofProcessor(cpu: CpuShares | null | undefined): Findings {
    if (!cpu) return
    const excess = cpu.waiting / Math.max(0.1, cpu.running)
    if (this.holds('cpu-starved', excess >= 1, excess >= 0.5))
      yield { code: 'cpu-starved', detail: `it waits for a processor ${percent(cpu.waiting)} of the time` }
  }
}
