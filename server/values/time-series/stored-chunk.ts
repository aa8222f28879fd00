/**
 * A chunk in RDB. Values among the integers are the 64 bits of their doubles.
 *
 *   compressed   size, samples, bits, first value, first time, last time, last interval, last value, leading,
 *                trailing, data
 *   plain        first time, samples, size, data: for each sample a 64-bit integer and a double
 *
 * The data has `size` bytes. Loading decodes it, and takes the state at its end from that.
 */
import type { Blocks } from '../paged/blocks.ts'
import type { ItemReader, ItemWriter, Source } from '../paged/paged-type.ts'
import { type Chunk, PLAIN_SAMPLE_BYTES } from './chunk.ts'
import { GROWN_CHUNK_BYTES_MAX, TIME_MAX } from './limits.ts'
import { Samples } from './samples.ts'

/** Release 0.2.0 stored a chunk unsplit after one change had made its samples up to 17 times as long. */
const STORED_BYTES_MAX = 17 * GROWN_CHUNK_BYTES_MAX
/** After the first, a sample takes at least two bits. */
const SAMPLES_MAX = 1 + 4 * GROWN_CHUNK_BYTES_MAX
const TWO32 = 2 ** 32

const decoded = new Samples()

interface StoredChunk {
  readonly size: number
  readonly count: number
  readonly bits: number
  readonly firstValue: bigint
  readonly firstTime: number
  readonly data: Uint8Array
}

export function saveChunk(chunk: Chunk, blocks: Blocks, out: ItemWriter): void {
  const { size, end, usedBytes } = chunk
  const at = blocks.read(chunk.data)
  const data = Buffer.allocUnsafe(size).fill(0, usedBytes)
  blocks.bytes.copy(data, 0, at, at + usedBytes)
  if (chunk.isPlain) {
    const view = new DataView(data.buffer, data.byteOffset, size)
    for (let i = 0; i < usedBytes; i += PLAIN_SAMPLE_BYTES) {
      const time = view.getFloat64(i, true)
      view.setUint32(i, time >>> 0, true)
      view.setUint32(i + 4, time / TWO32, true)
    }
  }
  const first = [size, end.count, end.bits, bitsOf(chunk.firstHigh, chunk.firstLow), chunk.firstTime]
  const last = [end.time, end.interval, bitsOf(end.high, end.low), end.leading, end.trailing]
  for (const item of chunk.isPlain ? [chunk.firstTime, end.count, size] : [...first, ...last])
    out.integer(item)
  out.string(data)
}

function bitsOf(high: number, low: number): bigint {
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0)
}

export function readChunk(items: ItemReader, isPlain: boolean): StoredChunk {
  if (isPlain) {
    const [firstTime, count, size] = [items.integer(), items.integer(), items.integer()]
    return {
      size,
      count,
      bits: 8 * PLAIN_SAMPLE_BYTES * count,
      firstValue: 0n,
      firstTime,
      data: items.string(),
    }
  }
  const [size, count, bits] = [items.integer(), items.integer(), items.integer()]
  const [firstValue, firstTime] = [items.integer64(), items.integer()]
  for (let skipped = 0; skipped < 5; skipped++) items.integer()
  return { size, count, bits, firstValue, firstTime, data: items.string() }
}

/** Creates a chunk, whose samples must be later than `after`. */
export function loadChunk(source: Source, stored: StoredChunk, chunk: Chunk, after: number): void {
  const { size, count, bits, data } = stored
  const isSize =
    size === data.length &&
    size >= (chunk.isPlain ? PLAIN_SAMPLE_BYTES : 8) &&
    size <= STORED_BYTES_MAX &&
    size % 8 === 0
  if (!isSize || bits > 8 * size || count > Math.min(1 + bits / 2, SAMPLES_MAX))
    source.fail('the size of a chunk')
  chunk.create(size, Math.max(8, 8 * Math.ceil(bits / 64)))
  if (chunk.isPlain) readPlain(stored)
  else readCompressed(source, stored, chunk)
  const { times } = decoded
  for (let i = 0; i < count; i++)
    if (times[i]! <= (i === 0 ? after : times[i - 1]!)) source.fail('the order of samples')
  if (count > 0 && times[count - 1]! > TIME_MAX) source.fail(`a timestamp above ${TIME_MAX}`)
  if (chunk.isPlain) chunk.pushAll(decoded, 0)
}

function readPlain({ count, data }: StoredChunk): void {
  const view = new DataView(data.buffer, data.byteOffset, data.length)
  decoded.clear(count)
  decoded.count = count
  for (let i = 0, at = 0; i < count; i++, at += PLAIN_SAMPLE_BYTES) {
    decoded.times[i] = view.getUint32(at, true) + view.getUint32(at + 4, true) * TWO32
    decoded.values[i] = view.getFloat64(at + 8, true)
  }
}

function readCompressed(source: Source, stored: StoredChunk, chunk: Chunk): void {
  const { count, bits, firstValue, data } = stored
  if (count === 0) return
  const { blocks } = source.values
  blocks.slice(chunk.data).set(data.subarray(0, blocks.size(chunk.data)))
  chunk.firstTime = stored.firstTime
  chunk.firstHigh = Number(firstValue >> 32n) | 0
  chunk.firstLow = Number(firstValue & 0xffffffffn) | 0
  chunk.end.count = count
  chunk.end.bits = bits
  if (!chunk.decodeAll(decoded)) source.fail('the bits of a chunk')
}
