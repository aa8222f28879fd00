/** Reads a frame of LZ4, with linked or independent blocks, and compares each checksum that it has. */
import { Xxh32 } from '../../../shared/bytes/xxh32.ts'
import type { Frame, Unpacked } from './frame.ts'

const MAGIC = 0x184d2204
const flag = { blockSums: 0x10, size: 0x08, contentSum: 0x04 }
/** The bits of the version, a reserved one and that of a dictionary; and what they must be. */
const FIXED_MASK = 0xc3
const FIXED_BITS = 0x40
const UNCOMPRESSED = 2 ** 31
/** How far back a match can begin. */
const WINDOW = 65_536
const MATCH_MIN = 4
/** Below this length a loop is faster than a call that copies. */
const SHORT_RUN = 48

export function* lz4Frame(out: Unpacked): Frame {
  if ((yield 4).readUInt32LE() !== MAGIC) out.fail('no frame of LZ4')
  const head = yield 2
  const has = (bit: number): boolean => (head[0]! & bit) !== 0
  const headSum = new Xxh32().add(head).add(yield has(flag.size) ? 8 : 0)
  const isIntact = (yield 1)[0] === ((headSum.value() >>> 8) & 0xff)
  if (!isIntact || (head[0]! & FIXED_MASK) !== FIXED_BITS) out.fail('a wrong header of LZ4')
  const blockMax = 256 << (2 * ((head[1]! >>> 4) & 7))
  const window = Buffer.allocUnsafe(WINDOW + blockMax)
  const sum = has(flag.contentSum) ? new Xxh32() : null
  let kept = 0
  for (let word = (yield 4).readUInt32LE(); word !== 0; word = (yield 4).readUInt32LE()) {
    if (word % UNCOMPRESSED > blockMax) out.fail('too long a block')
    const block = yield word % UNCOMPRESSED
    if (has(flag.blockSums) && (yield 4).readUInt32LE() !== new Xxh32().add(block).value())
      out.fail('a wrong checksum of a block')
    const end = word >= UNCOMPRESSED ? kept + block.copy(window, kept) : expand(block, window, kept)
    if (end < 0) out.fail('a corrupt block')
    sum?.add(window.subarray(kept, end))
    out.take(window.subarray(kept, end))
    kept = Math.min(end, WINDOW)
    window.copyWithin(0, end - kept, end)
  }
  if (sum !== null && (yield 4).readUInt32LE() !== sum.value()) out.fail('a wrong checksum')
}

/** Writes a block's contents from `to` on, after earlier contents. Returns their end, or -1 for damage. */
function expand(block: Buffer, window: Buffer, to: number): number {
  let p = 0
  /** NaN if the block ends inside it. */
  const lengthFrom = (nibble: number): number => {
    let length = nibble
    for (let goesOn = nibble === 15; goesOn; goesOn = block[p++] === 255) length += block[p]!
    return length
  }
  while (p < block.length) {
    const token = block[p++]!
    const literals = lengthFrom(token >>> 4)
    if (!(p + literals <= block.length && to + literals <= window.length)) return -1
    if (literals < SHORT_RUN) for (let i = 0; i < literals; i++) window[to + i] = block[p + i]!
    else block.copy(window, to, p, p + literals)
    p += literals
    to += literals
    if (p === block.length) return to
    const distance = block[p++]! + 256 * block[p++]!
    const end = to + MATCH_MIN + lengthFrom(token & 15)
    if (!(distance > 0 && distance <= to && end <= window.length)) return -1
    for (; to < end; to++) window[to] = window[to - distance]!
  }
  return -1
}
