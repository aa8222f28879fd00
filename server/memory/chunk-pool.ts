/**
 * The source of the arena's memory: slices of 33 MiB chunks, in pages of 64 KiB. The C library maps an
 * allocation separately, and so returns it to the system as soon as it is freed, only if it is larger than 32
 * MiB; smaller allocations would stay with the process. A chunk uses real memory only as far as it has been
 * written.
 *
 * The pool counts resident memory in units of 4 KiB: the active ones hold something, the idle ones did. Idle
 * units return to the system when nobody has needed them for a while (`age`), and at once if they would make
 * the resident memory grow beyond `limit`.
 *
 * A chunk without allocated slices is freed by `release`, but two are kept for a while (`rest`), because a
 * new chunk costs now and then a garbage collection, since Node takes it for a sign of much garbage.
 * Unmapping memory takes the system about 0.1 ms per MiB: `letGo` may pass that to another thread.
 */
import { assert } from '../../shared/bytes/assert.ts'
import type { ArenaMap } from './arena-map.ts'
import { Chunk } from './chunk.ts'
import { granuleBytes } from './reference.ts'
import { CHUNK_PAGES, PAGE_BYTES, UNIT_BYTES } from './size-classes.ts'

/** Empty chunks that are kept until the pool has been idle for a while. */
const SPARE = 2
/** The pool counts as idle after this many calls of `rest` without a change. */
const RESTED = 2
/** From this size on, the C library maps an allocation separately. */
const ALONE = 32 << 20
/** See `newChunk`. */
const GROWTH_SHARE = 1 / 8
const GROWTH_PAGES_MAX = 32 * CHUNK_PAGES
/** The most units that return to the system in one call, which then takes about 0.1 ms. */
const RETURNED_UNITS = 256
/** Idle bytes that may stay beyond the limit, at least and as a share of the active ones. */
const SLACK_MIN = 512 * 1024
const SLACK_SHARE = 0.01

export class ChunkPool {
  /** Returns unused memory to the system now, instead of whenever the garbage collector finds the buffer. */
  letGo: (memory: ArrayBuffer) => void = memory => memory.transfer(0)
  /** Returns a part of a chunk to the system; its contents are lost, but it can be used again. */
  returnPages: (bytes: Uint8Array) => void = () => {}
  /** The first byte of new memory at which a unit of the address space begins. */
  startOf: (memory: ArrayBuffer) => number = () => 0
  /** Bytes of the active and of the idle units. */
  active = 0
  idle = 0
  /** Bytes of the slices that have memory of their own. */
  private aloneBytes = 0
  /** Pages of all chunks. */
  private pages = 0
  /** Idle units do not make the resident memory larger than this many bytes. */
  limit = Number.POSITIVE_INFINITY
  private readonly chunks = new Map<ArrayBufferLike, Chunk>()
  private readonly empty: Chunk[] = []
  /** The chunks that have idle units, in the order in which they return some. */
  private readonly idlers = new Set<Chunk>()
  /** The fewest idle bytes since the last call of `age`, and before it: what nobody has needed. */
  private leastIdle = 0
  private unneeded = 0
  /** Calls of `rest` since a chunk was allocated or became empty. */
  private rests: number = RESTED
  /** Whether another thread reads the chunks. */
  private read = false
  private chunkPages: number = CHUNK_PAGES
  /** A larger slice has memory of its own. */
  private alone: number = ALONE

  /** Smaller chunks, for one of many servers in a process. */
  setChunkSize(mib: number): void {
    assert(this.size() === 0, 'the size of chunks is set before the first')
    this.chunkPages = (mib << 20) / PAGE_BYTES
    this.alone = Math.min(ALONE, mib << 20)
  }

  /**
   * Another thread is about to read the chunks in use, which are returned: until `endReading` they keep their
   * addresses and none is freed.
   */
  beginReading(): ArenaMap {
    assert(!this.read, 'one other thread reads at a time')
    this.read = true
    const chunks: ArrayBuffer[] = []
    const starts: number[] = []
    const pages = new Int32Array(this.pages)
    let at = 0
    for (const { memory, start, segments } of this.chunks.values()) {
      pages.set(segments, at)
      at += segments.length
      chunks.push(memory)
      starts.push(start)
    }
    return { chunks, starts, pages }
  }

  endReading(): void {
    this.read = false
  }

  /** The chunks that have allocated slices. */
  inUse(): ArrayBuffer[] {
    return Array.from(this.chunks.values(), chunk => chunk.memory)
  }

  /** Number of chunks. */
  size(): number {
    return this.chunks.size + this.empty.length
  }

  /** Bytes that the pool has taken from the system, used or not. */
  mapped(): number {
    return this.pages * PAGE_BYTES + this.aloneBytes
  }

  // Slices
  // ---------------------------------------------------------------------------------------------------------

  /**
   * Allocates `bytes` of memory, a multiple of PAGE_BYTES, with undefined contents: from the oldest chunk
   * that has room, so that younger chunks can become empty. Another thread will know it as `segment`. Its
   * units may be written only between `occupy` and `vacate`.
   */
  take(bytes: number, segment = 0): Buffer {
    if (bytes > this.alone) {
      const slice = Buffer.from(new ArrayBuffer(bytes))
      this.aloneBytes += bytes
      return slice
    }
    const count = bytes / PAGE_BYTES
    for (const chunk of this.chunks.values()) {
      const page = chunk.free < count ? -1 : chunk.find(count)
      if (page >= 0) return chunk.take(page, count, segment)
    }
    const chunk = this.empty.pop() ?? this.newChunk()
    this.rests = 0
    this.chunks.set(chunk.memory, chunk)
    return chunk.take(0, count, segment)
  }

  /**
   * V8 collects all garbage after every few chunks, and has to mark the views of all segments for that. So
   * where an arena may exceed 32 GiB, its chunks grow with it.
   */
  private newChunk(): Chunk {
    const wanted = granuleBytes() > 8 ? Math.min(this.pages * GROWTH_SHARE, GROWTH_PAGES_MAX) : 0
    const chunk = new Chunk(this.chunkPages * Math.max(1, Math.floor(wanted / this.chunkPages)), this.startOf)
    this.pages += chunk.pages
    return chunk
  }

  /** Takes back what `take` returned; nothing may read it any more. */
  give(slice: Uint8Array): void {
    if (slice.length > this.alone) {
      this.aloneBytes -= slice.length
      this.letGo(slice.buffer as ArrayBuffer)
      return
    }
    const chunk = this.chunkOf(slice)
    chunk.give(slice)
    if (chunk.free < chunk.pages) return
    this.rests = 0
    this.chunks.delete(chunk.memory)
    this.empty.push(chunk)
  }

  /** Makes `count` units of a slice active, from its unit `from` on. */
  occupy(slice: Uint8Array, from: number, count: number): void {
    const before = this.active + this.idle
    this.active += count * UNIT_BYTES
    if (slice.length <= this.alone) {
      const chunk = this.chunkOf(slice)
      this.lessIdle(chunk, -chunk.markIdle(slice, from, count, 0) * UNIT_BYTES)
    }
    while (this.active + this.idle > before && this.overLimit) this.returnIdle()
  }

  /** Makes active units idle. */
  vacate(slice: Uint8Array, from: number, count: number): void {
    this.active -= count * UNIT_BYTES
    if (slice.length > this.alone) return
    const chunk = this.chunkOf(slice)
    if (chunk.idleUnits === 0) this.idlers.add(chunk)
    this.idle += chunk.markIdle(slice, from, count, 1) * UNIT_BYTES
  }

  private chunkOf(slice: Uint8Array): Chunk {
    const chunk = this.chunks.get(slice.buffer)
    assert(chunk !== undefined, 'a slice belongs to its pool')
    return chunk
  }

  // Returning memory to the system
  // ---------------------------------------------------------------------------------------------------------

  /** Must be called periodically: what has been idle from one call to the next is not kept. */
  age(): void {
    this.unneeded = this.leastIdle
    this.leastIdle = this.idle
  }

  /** Must be called periodically: after two calls without a change, empty chunks are no longer kept. */
  rest(): void {
    this.rests++
  }

  /** Whether `release` has anything to do. */
  get releasable(): boolean {
    return this.hasSurplusChunk || this.unneeded > 0 || this.overLimit
  }

  /** Returns one empty chunk, or some idle units, to the system; false when there was nothing to return. */
  release(): boolean {
    if (!this.releasable) return false
    if (this.hasSurplusChunk) this.freeEmpty()
    else this.returnIdle()
    return true
  }

  /** Returns all empty chunks and idle units to the system. */
  purge(): void {
    while (!this.read && this.empty.length > 0) this.freeEmpty()
    while (this.idle > 0) this.returnIdle()
  }

  private get hasSurplusChunk(): boolean {
    return !this.read && this.empty.length > (this.rests < RESTED ? SPARE : 0)
  }

  private get overLimit(): boolean {
    const { active, idle } = this
    return active + idle > this.limit && idle > Math.max(SLACK_MIN, active * SLACK_SHARE)
  }

  private freeEmpty(): void {
    const chunk = this.empty.pop()!
    const bytes = chunk.idleUnits * UNIT_BYTES
    chunk.idleUnits = 0
    this.pages -= chunk.pages
    this.returned(chunk, bytes)
    this.letGo(chunk.memory)
  }

  private returnIdle(): void {
    const chunk = this.idlers.values().next().value!
    const pages = chunk.takeIdle(RETURNED_UNITS)
    this.idlers.delete(chunk)
    this.idlers.add(chunk)
    this.returned(chunk, pages.length)
    this.returnPages(pages)
  }

  private returned(chunk: Chunk, bytes: number): void {
    this.unneeded = Math.max(0, this.unneeded - bytes)
    this.leastIdle = Math.max(0, this.leastIdle - bytes)
    this.lessIdle(chunk, bytes)
  }

  /** Counts `bytes` of a chunk that are no longer idle. */
  private lessIdle(chunk: Chunk, bytes: number): void {
    this.idle -= bytes
    this.leastIdle = Math.min(this.leastIdle, this.idle)
    this.unneeded = Math.min(this.unneeded, this.idle)
    if (chunk.idleUnits === 0) this.idlers.delete(chunk)
  }
}
