/**
 * Keeps scripts from exhausting the heap. Everything that allocates reports its size first. These sizes only
 * decide when to ask the heap how full it is, so garbage and shared strings never count against a script.
 */
import type { Heap } from '../../../../shared/ports/heap.ts'
import { outOfMemory, STRING_MAX } from './errors.ts'
import { forgetHashes } from './hash.ts'

/** Bytes between two questions to the heap. */
const CREDIT = 4 * 1024 * 1024
/** Garbage may exceed the limit by this factor, so that collections near the limit stay rare. */
const SLACK = 1.25
/** After a script that made the heap grow by more bytes than this, and to twice its size, it is collected. */
const GROWTH_KEPT = 48 * 1024 * 1024

class Meter {
  heap: Heap | null = null
  credit = CREDIT
  /** Bytes reported before the current credit. */
  settled = 0
  /** The least and the most that the heap has answered during this script; 0 before the first question. */
  least = 0
  most = 0
}

const meter = new Meter()

export function useHeap(heap: Heap): void {
  meter.heap = heap
}

/** Bytes that all scripts have ever reported. */
export function allocated(): number {
  return meter.settled + CREDIT - meter.credit
}

/** Reports bytes that are about to be allocated. @throws when there is no room for them */
export function allocate(bytes: number): void {
  if (bytes <= meter.credit) meter.credit -= bytes
  else checkHeap(bytes)
}

export function allocateString(length: number): void {
  if (length > STRING_MAX) throw outOfMemory()
  allocate(length + 24)
}

/** @throws when the heap has no room for so many more bytes */
export function checkHeap(bytes: number): void {
  const heap = meter.heap!
  meter.settled = allocated() + bytes
  meter.credit = CREDIT
  const used = heap.used()
  if (meter.least === 0 || used < meter.least) meter.least = used
  meter.most = Math.max(meter.most, used + bytes)
  if (used + bytes <= heap.limit * SLACK) return
  forgetHashes()
  heap.collect(false)
  if (heap.used() + bytes > heap.limit) throw outOfMemory()
}

/** Called after a script: an idle server would otherwise keep the garbage of a large one for a long time. */
export function releaseGarbage(): void {
  const { least, most } = meter
  if (most === 0) return
  meter.least = 0
  meter.most = 0
  if (most - least > Math.max(GROWTH_KEPT, least)) meter.heap!.collect(true)
}
