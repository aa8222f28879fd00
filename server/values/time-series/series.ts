/**
 * A time series: settings, labels, rules, and samples in chunks. There is always a chunk, which is empty only
 * if the series is. Samples older than the retention are hidden, and removed by whole chunks whenever a new
 * chunk begins.
 */
import type { Blocks } from '../paged/blocks.ts'
import { kind } from '../paged/kinds.ts'
import type { ValueOwner } from '../value-owner.ts'
import { Chunk } from './chunk.ts'
import { ChunkList } from './chunk-list.ts'
import { isBlocked, merged, POLICIES, type Policy } from './duplicates.ts'
import { field, HEAD_BYTES, Head } from './head.ts'
import { GROWN_CHUNK_BYTES_MAX, TIME_MAX } from './limits.ts'
import { Rules } from './rules.ts'
import { Samples } from './samples.ts'

export interface Settings {
  /** In ms before the last sample; 0 keeps all samples. */
  readonly retention: number
  readonly chunkBytes: number
  readonly isPlain: boolean
  readonly policy: Policy
  /** Under the policy `last`, a sample that is this close to the last one in both respects is ignored. */
  readonly ignoredInterval: number
  readonly ignoredChange: number
}

/** A chunk that has outgrown the series' size for chunks by this factor is split before it changes again. */
const SPLIT_FACTOR = 1.2

const moved = new Samples()

/** A flyweight over the value that `blocks` has open. */
export class Series {
  readonly blocks: Blocks
  readonly head: Head
  readonly chunks: ChunkList
  readonly rules: Rules
  readonly chunk: Chunk

  constructor(blocks: Blocks) {
    this.blocks = blocks
    this.head = new Head(blocks)
    this.chunk = new Chunk(blocks)
    this.chunks = new ChunkList(blocks, this.head, this.chunk)
    this.rules = new Rules(blocks, this.head)
  }

  /** To be called after `blocks` was opened. */
  open(): this {
    this.chunk.isPlain = this.head.open().get(field.isPlain) !== 0
    return this
  }

  /** Makes the owner's value a series that still lacks its first chunk. */
  begin(owner: ValueOwner, settings: Settings): this {
    this.blocks.createValue(owner, kind.timeSeries).add(HEAD_BYTES)
    this.chunks.create()
    this.settings = settings
    return this.open()
  }

  /** Makes the owner's value an empty series. */
  create(owner: ValueOwner, settings: Settings): this {
    this.begin(owner, settings).chunks.insert(0, this.chunk.create(settings.chunkBytes))
    return this
  }

  get settings(): Settings {
    const { head } = this
    return {
      retention: head.get(field.retention),
      chunkBytes: head.get(field.chunkBytes),
      isPlain: head.get(field.isPlain) !== 0,
      policy: this.policy,
      ignoredInterval: head.get(field.ignoredInterval),
      ignoredChange: head.get(field.ignoredChange),
    }
  }

  /** `isPlain` must stay as it is once there is a chunk. */
  set settings(settings: Settings) {
    const { head } = this
    head.set(field.retention, settings.retention)
    head.set(field.chunkBytes, settings.chunkBytes)
    head.set(field.isPlain, Number(settings.isPlain))
    head.set(field.policy, POLICIES.indexOf(settings.policy))
    head.set(field.ignoredInterval, settings.ignoredInterval)
    head.set(field.ignoredChange, settings.ignoredChange)
  }

  get policy(): Policy {
    return POLICIES[this.head.integer(field.policy)]!
  }

  /** Names and values in turn. */
  get labels(): string[] {
    return this.head.texts(field.labels)
  }

  set labels(labels: readonly string[]) {
    this.head.setTexts(field.labels, labels)
  }

  /** Counts also those that retention hides. */
  get samples(): number {
    return this.head.get(field.samples)
  }

  /** 0 for an empty series. */
  get lastTime(): number {
    return this.chunks.last().end.time
  }

  /** 0 for an empty series. */
  get lastValue(): number {
    return this.chunks.last().lastValue
  }

  /** The earliest time that retention does not hide. */
  get horizon(): number {
    const retention = this.head.get(field.retention)
    return retention === 0 ? 0 : Math.max(0, this.lastTime - retention)
  }

  /**
   * Adds a sample if all is as usual: it is the latest, and fits into the last chunk. Otherwise, and where
   * the series might ignore it, nothing happens and the result is false.
   */
  appendUsual(time: number, value: number): boolean {
    const chunk = this.chunks.last()
    if (time - chunk.end.time <= this.head.get(field.ignoredInterval) || !chunk.append(time, value))
      return false
    chunk.store()
    this.countSamples(1)
    return true
  }

  /** Whether the series' IGNORE applies to a sample. */
  ignores(time: number, value: number, policy: Policy): boolean {
    const { head } = this
    const { end, lastValue } = this.chunks.last()
    if (policy !== 'last' || end.count === 0 || time < end.time) return false
    const change = Math.abs(value - lastValue)
    return time - end.time <= head.get(field.ignoredInterval) && change <= head.get(field.ignoredChange)
  }

  /** Whether a sample at this time would be the last, and replace none. */
  isNext(time: number): boolean {
    const { end } = this.chunks.last()
    return end.count === 0 || time > end.time
  }

  /** Adds a sample at any time. False if the policy keeps it from replacing another. */
  put(time: number, value: number, policy: Policy): boolean {
    if (!this.isNext(time)) return this.insert(time, value, policy)
    const { chunks } = this
    const chunk = chunks.last()
    if (chunk.append(time, value)) chunk.store()
    else {
      this.trim()
      chunk.create(this.head.integer(field.chunkBytes)).push(time, value)
      chunks.insert(chunks.length, chunk)
    }
    this.countSamples(1)
    return true
  }

  /** Removes the samples from one time to another, and returns their number. */
  remove(from: number, to: number): number {
    const { chunks, samples } = this
    let removed = 0
    let wholeFrom = -1
    let wholeTo = -1
    let isOvergrown = false
    for (let index = chunks.find(from); index < chunks.length && from <= to; index++) {
      const chunk = chunks.at(index)
      const { count, time } = chunk.end
      if (count === 0 || chunk.firstTime > to) break
      if (time < from) continue
      if (chunk.firstTime >= from && time <= to && removed + count < samples) {
        if (wholeFrom < 0) wholeFrom = index
        wholeTo = index + 1
        removed += count
      } else removed += removeFrom(chunk, from, to)
      isOvergrown ||= chunk.size > GROWN_CHUNK_BYTES_MAX
    }
    if (wholeFrom >= 0) chunks.remove(wholeFrom, wholeTo)
    if (isOvergrown) this.splitOvergrown()
    this.countSamples(-removed)
    return removed
  }

  /** The first sample's time and the number of samples, without those that retention hides. */
  visible(): { firstTime: number; samples: number } {
    const { chunks, horizon } = this
    let { samples } = this
    let index = 0
    for (; chunks.at(index).end.time < horizon; index++) samples -= this.chunk.end.count
    const { chunk } = this
    if (chunk.firstTime >= horizon) return { firstTime: chunk.firstTime, samples }
    chunk.read(horizon, TIME_MAX, moved)
    return { firstTime: moved.times[0]!, samples: samples - chunk.end.count + moved.count }
  }

  /** The number of visible samples from a time on, or any number of at least `enough`. Decodes one chunk. */
  countFrom(time: number, enough: number): number {
    const { chunks } = this
    const from = Math.max(time, this.horizon)
    let count = 0
    for (let index = chunks.length - 1; index >= 0 && count < enough; index--) {
      const chunk = chunks.at(index)
      if (chunk.end.time < from) break
      if (chunk.firstTime < from) {
        chunk.read(from, TIME_MAX, moved)
        return count + moved.count
      }
      count += chunk.end.count
    }
    return count
  }

  countSamples(more: number): void {
    this.head.set(field.samples, this.samples + more)
  }

  private trim(): void {
    const { chunks, horizon } = this
    let expired = 0
    for (; chunks.at(expired).end.time < horizon; expired++) this.countSamples(-this.chunk.end.count)
    if (expired > 0) chunks.remove(0, expired)
  }

  /** Rewrites the chunk from the sample's place on. */
  private insert(time: number, value: number, policy: Policy): boolean {
    const { chunks } = this
    const index = time >= chunks.last().firstTime ? chunks.length - 1 : chunks.find(time)
    const chunk = chunks.at(index)
    chunk.read(time, TIME_MAX, moved)
    const replaces = moved.count > 0 && moved.times[0] === time
    const old = moved.values[0]!
    if (replaces && isBlocked(policy, old, value)) return false
    if (chunk.size > SPLIT_FACTOR * this.head.get(field.chunkBytes) && chunk.end.count > 1) {
      this.split(index)
      chunks.at(chunks.find(time)).read(time, TIME_MAX, moved)
    }
    chunk.truncate()
    chunk.push(time, replaces ? merged(policy, old, value) : value)
    chunk.pushAll(moved, replaces ? 1 : 0)
    chunk.store()
    if (chunk.size > GROWN_CHUNK_BYTES_MAX) this.splitOvergrown()
    if (!replaces) this.countSamples(1)
    return true
  }

  /** One change can triple a chunk: all later samples may inherit a wider window (`gorilla.ts`). */
  private splitOvergrown(): void {
    const { chunks } = this
    for (let index = 0; index < chunks.length; index++)
      while (chunks.at(index).size > GROWN_CHUNK_BYTES_MAX) this.split(index)
  }

  /** Moves the later half of a chunk's samples to a new one. */
  private split(index: number): void {
    const chunk = this.chunks.at(index)
    const { size } = chunk
    chunk.read(0, TIME_MAX, moved)
    chunk.read(moved.times[(moved.count + 1) >> 1]!, TIME_MAX, moved)
    chunk.truncate()
    chunk.shrink()
    chunk.store()
    chunk.create(size).pushAll(moved, 0)
    chunk.shrink()
    this.chunks.insert(index + 1, chunk)
  }
}

function removeFrom(chunk: Chunk, from: number, to: number): number {
  chunk.read(from, TIME_MAX, moved)
  let removed = 0
  while (removed < moved.count && moved.times[removed]! <= to) removed++
  if (removed === 0) return 0
  chunk.truncate()
  chunk.pushAll(moved, removed)
  chunk.store()
  return removed
}
