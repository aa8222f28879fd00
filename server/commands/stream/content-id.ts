/**
 * The idempotent ID of XADD IDMPAUTO: 16 bytes that depend on the entry's fields and values, but not on their
 * order. They are the same bytes as in Redis, so that a duplicate is recognised after a move between the two.
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import { Xxh128 } from '../../../shared/bytes/xxh128.ts'
import type { Args } from '../../../shared/resp/args.ts'

const xxh = new Xxh128()
const scratch = viewedBuffer(4096)
const result = viewedBuffer(16)

/** For the fields and values from argument `from` on; valid until the next call. */
export function contentId(args: Args, from: number): Uint8Array {
  let sumLow = 0n
  let sumHigh = 0n
  let xorLow = 0n
  let xorHigh = 0n
  for (let i = from; i < args.argc; i += 2) {
    hashPair(args, i)
    sumLow += xxh.low
    sumHigh += xxh.high
    xorLow ^= xxh.low
    xorHigh ^= xxh.high
  }
  result.view.setBigUint64(0, sumLow ^ rotated(xorHigh), true)
  result.view.setBigUint64(8, sumHigh ^ rotated(xorLow), true)
  return result
}

/** Hashes the field at argument i, its length as eight bytes, and its value. */
function hashPair({ buf, off, len }: Args, i: number): void {
  const field = len[i]!
  const size = field + 8 + len[i + 1]!
  const pair = size <= scratch.length ? scratch : viewedBuffer(size)
  copyBytes(buf, off[i]!, pair, 0, field)
  pair.view.setUint32(field, field, true)
  pair.view.setUint32(field + 4, 0)
  copyBytes(buf, off[i + 1]!, pair, field + 8, len[i + 1]!)
  xxh.hash(pair, size)
}

/** Rotates 64 bits left by one; the caller drops the bit above them. */
function rotated(n: bigint): bigint {
  return (n << 1n) | (n >> 63n)
}
