/**
 * Segments for blocks that are too large to fill 1 MiB well as runs. A slab holds blocks of one size: as many
 * as can begin within its 1 MiB of addresses. The last may reach beyond them, because a reference names only
 * the start of a block. So a full slab never has less than 1 MiB of blocks for its segment number.
 */
import { assert } from '../../shared/bytes/assert.ts'
import { PAGE_BYTES, SEGMENT_UNITS, UNIT_BYTES } from './size-classes.ts'

interface Slab {
  /** Of each block. */
  readonly units: number
  /** The first units of its free blocks. */
  readonly free: number[]
}

function blocksPerSlab(units: number): number {
  return Math.ceil(SEGMENT_UNITS / units)
}

/** The memory of a slab whose blocks have so many units. */
export function slabBytes(units: number): number {
  return Math.ceil((blocksPerSlab(units) * units * UNIT_BYTES) / PAGE_BYTES) * PAGE_BYTES
}

export class Slabs {
  /** Units of all free blocks. */
  freeUnits = 0
  private readonly bySegment = new Map<number, Slab>()
  /** The slabs that have free blocks, by the units of these. */
  private readonly open = new Map<number, Set<Slab>>()
  /** The number of slabs by the leading zeros of their blocks' units. */
  private readonly counts = new Int32Array(32)

  /** More than the bytes of the largest block, but at most twice as many. */
  largest(): number {
    const zeros = this.counts.findIndex(count => count > 0)
    return zeros < 0 ? 0 : 2 ** (32 - zeros) * UNIT_BYTES
  }

  /** Takes a free block; returns its first unit, 0 when there is none. */
  take(units: number): number {
    const slabs = this.open.get(units)
    const slab = slabs?.values().next().value
    if (slab === undefined) return 0
    if (slab.free.length === 1) slabs!.delete(slab)
    this.freeUnits -= units
    return slab.free.pop()!
  }

  /** Makes a segment a slab, and takes its first block. */
  add(segment: number, units: number): number {
    const first = segment * SEGMENT_UNITS
    this.bySegment.set(segment, { units, free: [] })
    this.counts[Math.clz32(units)]!++
    for (let n = blocksPerSlab(units) - 1; n > 0; n--) this.give(first + n * units, units)
    return first
  }

  /** Takes back a block; true if it was the last of its segment, which is then no slab any more. */
  give(first: number, units: number): boolean {
    const segment = Math.floor(first / SEGMENT_UNITS)
    const slab = this.bySegment.get(segment)
    assert(slab?.units === units && !slab.free.includes(first), 'a block is freed once, with its own size')
    if (slab.free.length === blocksPerSlab(units) - 1) {
      this.freeUnits -= slab.free.length * units
      this.open.get(units)?.delete(slab)
      this.bySegment.delete(segment)
      this.counts[Math.clz32(units)]!--
      return true
    }
    slab.free.push(first)
    this.freeUnits += units
    this.open.set(units, (this.open.get(units) ?? new Set<Slab>()).add(slab))
    return false
  }
}
