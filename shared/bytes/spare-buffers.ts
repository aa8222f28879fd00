/**
 * Buffers that pass from one connection to the next. A new one costs a page fault for each page, and the
 * garbage collector finds an old one only after many megabytes of them. Even a small one takes longer to make
 * than most commands to run.
 */
import { viewedBuffer } from './view.ts'

type Spare = ReturnType<typeof viewedBuffer>

/** From this size on, a buffer is given back whenever it is empty. A smaller one stays with its user. */
export const SPARE_MIN: number = 8 * 1024
const SMALLEST = 128
const KEPT_BYTES_MAX = 16 << 20
const KEPT_OF_SIZE_MAX = 1024

/** By their sizes: four for each power of two, so that at most a fifth of one is unused. */
const spares = new Map<number, Spare[]>()
let keptBytes = 0
/** All that has gone back to the allocator. */
export const freed: { bytes: number } = { bytes: 0 }

function sizeFor(bytes: number): number {
  if (bytes <= SMALLEST || bytes > KEPT_BYTES_MAX) return Math.max(bytes, SMALLEST)
  const step = 1 << (29 - Math.clz32(bytes - 1))
  return (bytes + step - 1) & -step
}

/** A buffer of at least that size, not cleared. */
export function takeSpare(bytes: number): Spare {
  const spare = spares.get(sizeFor(bytes))?.pop()
  keptBytes -= spare?.length ?? 0
  return spare ?? viewedBuffer(sizeFor(bytes))
}

/** It comes from `takeSpare` or `viewedBuffer`. Nothing may use it or a view of it afterwards. */
export function giveSpare(spare: Uint8Array): void {
  const { length } = spare
  const isKept = length === sizeFor(length) && keptBytes + length <= KEPT_BYTES_MAX
  const ofSize = isKept ? spares.getOrInsertComputed(length, () => []) : null
  if (ofSize !== null && ofSize.length < KEPT_OF_SIZE_MAX) {
    keptBytes += length
    ofSize.push(spare as Spare)
  } else if (length >= SPARE_MIN) free(spare)
}

/** Every second, so that a process at rest keeps none, and sizes that are out of use make room. */
export function freeSpares(): void {
  for (const [size, ofSize] of spares) if (size >= SPARE_MIN) ofSize.forEach(free)
  spares.clear()
  keptBytes = 0
}

/** Frees a buffer with its own memory now, instead of whenever the garbage collector finds it. */
export function free({ buffer }: Uint8Array): void {
  freed.bytes += buffer.byteLength
  if (buffer instanceof ArrayBuffer) buffer.transfer(0)
}
