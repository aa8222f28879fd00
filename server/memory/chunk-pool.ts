/**
 * The source of the arena's memory: slices of 33 MiB chunks, in pages of 64 KiB. The C library maps an
 * allocation separately, and so returns it to the system as soon as it is freed, only if it is larger than 32
 * MiB; smaller allocations would stay with the process. A chunk uses real memory only as far as it has been
 * written.
 *
 * A chunk without allocated slices is freed by `release`, but two are kept for a while (`rest`), because
 * freed memory is often needed again at once, and a new chunk costs page faults and now and then a garbage
 * collection, since Node takes it for a sign of much garbage. Unmapping memory takes the system about 0.1 ms
 * per MiB: `letGo` may pass that to another thread.
 */
import { assert } from '../../shared/bytes/assert.ts'
import type { ArenaMap } from './arena-map.ts'
import { CHUNK_PAGES, PAGE_BYTES } from './size-classes.ts'

export const CHUNK_BYTES: number = CHUNK_PAGES * PAGE_BYTES
/** Empty chunks that are kept until the pool has been idle for a while. */
const SPARE = 2
/** The pool counts as idle after this many calls of `rest` without a change. */
const RESTED = 2
/** From this size on, the C library maps an allocation separately. */
const ALONE = 32 << 20

class Chunk {
  readonly memory: ArrayBuffer
  free: number
  /** This chunk's part of `ArenaMap.pages`. */
  readonly segments: Uint16Array
  /** Whether each page is allocated. */
  private readonly taken: Uint8Array

  constructor() {
    this.memory = new ArrayBuffer(CHUNK_BYTES)
    this.free = CHUNK_PAGES
    this.segments = new Uint16Array(CHUNK_PAGES)
    this.taken = new Uint8Array(CHUNK_PAGES)
  }

  /** The lowest `count` adjacent free pages; returns the first, or -1 when there are none. */
  find(count: number): number {
    let run = 0
    for (let page = 0; page < CHUNK_PAGES; page++) {
      run = this.taken[page] === 0 ? run + 1 : 0
      if (run === count) return page - count + 1
    }
    return -1
  }

  mark(page: number, count: number, taken: boolean, segment = 0): void {
    this.segments[page] = segment
    this.taken.fill(taken ? 1 : 0, page, page + count)
    this.free += taken ? -count : count
  }
}

export class ChunkPool {
  /** Returns unused memory to the system. */
  letGo: (memory: ArrayBuffer) => void
  private readonly chunks: Map<ArrayBufferLike, Chunk>
  private readonly empty: Chunk[]
  /** Calls of `rest` since a chunk was allocated or became empty. */
  private rests: number
  /** Chunks to free when no other thread reads them any more; null while none does. */
  private leaving: ArrayBuffer[] | null

  constructor() {
    // Frees the memory now, instead of whenever the garbage collector finds the buffer.
    this.letGo = memory => memory.transfer(0)
    this.chunks = new Map()
    this.empty = []
    this.rests = RESTED
    this.leaving = null
  }

  /**
   * Another thread is about to read the chunks in use, which are returned: until `endReading` they keep their
   * addresses and none is returned to the system.
   */
  beginReading(): ArenaMap {
    assert(this.leaving === null, 'one other thread reads at a time')
    this.leaving = []
    const chunks: ArrayBuffer[] = []
    const pages = new Uint16Array(this.chunks.size * CHUNK_PAGES)
    for (const { memory, segments } of this.chunks.values()) {
      pages.set(segments, chunks.length * CHUNK_PAGES)
      chunks.push(memory)
    }
    return { chunks, pages }
  }

  endReading(): void {
    const { leaving } = this
    this.leaving = null
    for (const memory of leaving ?? []) this.letGo(memory)
  }

  private leave(memory: ArrayBuffer): void {
    if (this.leaving === null) this.letGo(memory)
    else this.leaving.push(memory)
  }

  /** The chunks that have allocated slices. */
  inUse(): ArrayBuffer[] {
    return Array.from(this.chunks.values(), chunk => chunk.memory)
  }

  /** Number of chunks. */
  size(): number {
    return this.chunks.size + this.empty.length
  }

  /** Whether `release` has anything to do. */
  get releasable(): boolean {
    return this.empty.length > (this.rests < RESTED ? SPARE : 0)
  }

  /** Must be called periodically: after two calls without a change, empty chunks are no longer kept. */
  rest(): void {
    this.rests++
  }

  /** Returns all empty chunks to the system. */
  purge(): void {
    for (const chunk of this.empty.splice(0)) this.leave(chunk.memory)
  }

  /** Returns one empty chunk to the system; false when there was none. */
  release(): boolean {
    if (!this.releasable) return false
    const chunk = this.empty.pop()!
    this.leave(chunk.memory)
    return true
  }

  /**
   * Allocates `bytes` of memory, a multiple of PAGE_BYTES, with undefined contents: from the oldest chunk
   * that has room, so that younger chunks can become empty. Another thread will know it as `segment`.
   */
  take(bytes: number, segment = 0): Buffer {
    if (bytes > ALONE) return Buffer.from(new ArrayBuffer(bytes))
    const count = bytes / PAGE_BYTES
    for (const chunk of this.chunks.values()) {
      const page = chunk.free < count ? -1 : chunk.find(count)
      if (page >= 0) return slice(chunk, page, count, segment)
    }
    const chunk = this.empty.pop() ?? new Chunk()
    this.rests = 0
    this.chunks.set(chunk.memory, chunk)
    return slice(chunk, 0, count, segment)
  }

  /** Takes back what `take` returned; nothing may read it any more. */
  give(bytes: Uint8Array): void {
    const memory = bytes.buffer as ArrayBuffer
    if (bytes.length <= ALONE) {
      const chunk = this.chunks.get(memory)
      assert(chunk !== undefined, 'memory is given back to its pool')
      chunk.mark(bytes.byteOffset / PAGE_BYTES, bytes.length / PAGE_BYTES, false)
      if (chunk.free < CHUNK_PAGES) return
      this.rests = 0
      this.chunks.delete(memory)
      this.empty.push(chunk)
    } else this.letGo(memory)
  }
}

function slice(chunk: Chunk, page: number, count: number, segment: number): Buffer {
  chunk.mark(page, count, true, segment)
  return Buffer.from(chunk.memory, page * PAGE_BYTES, count * PAGE_BYTES)
}
