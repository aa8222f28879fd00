/**
 * Large buffers that pass from one connection to the next. A new one costs a page fault for each page, and
 * the garbage collector finds an old one only after many megabytes of them.
 */
import { viewedBuffer } from './view.ts'

type Spare = ReturnType<typeof viewedBuffer>

export const SPARE_MIN: number = 8 * 1024
const KEPT_BYTES_MAX = 16 << 20

/** By their sizes, which are powers of two. */
const spares = new Map<number, Spare[]>()
let keptBytes = 0
/** All that has gone back to the allocator. */
export const freed: { bytes: number } = { bytes: 0 }

function sizeFor(bytes: number): number {
  return bytes > 2 ** 30 ? 2 ** Math.ceil(Math.log2(bytes)) : 1 << (32 - Math.clz32(bytes - 1))
}

/** A buffer of at least that size, not cleared. */
export function takeSpare(bytes: number): Spare {
  const spare = spares.get(sizeFor(bytes))?.pop()
  keptBytes -= spare?.length ?? 0
  return spare ?? viewedBuffer(sizeFor(bytes))
}

/** A large one comes from `takeSpare` or `viewedBuffer`. Nothing may use it or a view of it afterwards. */
export function giveSpare(spare: Uint8Array): void {
  const { length } = spare
  if (length < SPARE_MIN) return
  if (length !== sizeFor(length) || keptBytes + length > KEPT_BYTES_MAX) return free(spare)
  keptBytes += length
  spares.getOrInsert(length, []).push(spare as Spare)
}

/** Every second, so that a process at rest keeps none, and sizes that are out of use make room. */
export function freeSpares(): void {
  for (const ofSize of spares.values()) ofSize.forEach(free)
  spares.clear()
  keptBytes = 0
}

/** Frees a buffer with its own memory now, instead of whenever the garbage collector finds it. */
export function free({ buffer }: Uint8Array): void {
  freed.bytes += buffer.byteLength
  if (buffer instanceof ArrayBuffer) buffer.transfer(0)
}
