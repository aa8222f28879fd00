/**
 * LZF, the compression of strings in RDB files and DUMP payloads: compatible with liblzf in both directions,
 * and with the same choice of matches as in Redis's build of it, so that strings of up to a MiB produce equal
 * payloads.
 *
 * The format: a control byte below 32 is followed by that many literal bytes plus one. Any other is a copy of
 * earlier output: three bits of length (7: one more byte follows), plus two; thirteen bits of distance, plus
 * one. `lzf-encoder.ts` chooses what is copied.
 */
import { LzfEncoder, MAX_LITERAL, MAX_MATCH } from './lzf-encoder.ts'
import type { Viewed } from './view.ts'

/** Longer strings are compressed in independent pieces, because the memory for them is kept. */
const PIECE = 1024 * 1024

let encoder: LzfEncoder | null = null

/**
 * Compresses `src[off, off + len)` into `target` from its start. Returns the compressed length, or 0 when the
 * result would take more than `limit` bytes (at most `target.length`).
 */
export function lzfCompress(
  src: Uint8Array,
  off: number,
  len: number,
  target: Uint8Array,
  limit = target.length,
): number {
  encoder ??= new LzfEncoder()
  let size = 0
  for (let at = 0; at < len; at += PIECE) {
    const more = encoder.compress(src, off + at, Math.min(PIECE, len - at), limit - size)
    if (more === 0) return 0
    encoder.copyTo(target, size, more)
    size += more
  }
  return size
}

const SAMPLED_MIN = 32 * 1024
/** The first sample is longer than LZF looks back, so it finds repeated blocks. A stride has a short one. */
const [FIRST_SAMPLE, SAMPLE, STRIDE] = [9 * 1024, 512, 8 * 1024]

/**
 * False if a long string is very unlikely to shrink, as images and compressed data are. LZF is at its slowest
 * when it finds no match, so this tries only samples.
 */
export function lzfMayShrink(src: Uint8Array, off: number, len: number): boolean {
  if (len < SAMPLED_MIN) return true
  encoder ??= new LzfEncoder()
  for (let end = len; end > FIRST_SAMPLE; end -= STRIDE)
    if (encoder.compress(src, off + end - SAMPLE, SAMPLE, SAMPLE) > 0) return true
  return encoder.compress(src, off, FIRST_SAMPLE, FIRST_SAMPLE) > 0
}

function corrupt(): never {
  throw new Error('LZF data is corrupt')
}

/** The largest output of `len` compressed bytes: three bytes can represent a copy of at most 264. */
export function lzfMaxExpansion(len: number): number {
  return Math.ceil(len / 3) * MAX_MATCH
}

/**
 * Decompresses `src[off, off + len)` into `target[tOff, tOff + tLen)`, which it must fill exactly; never
 * reads or writes outside the two ranges.
 * @throws an Error when the data is corrupt
 */
export function lzfDecompress(
  src: Uint8Array,
  off: number,
  len: number,
  target: Viewed,
  tOff: number,
  tLen: number,
): void {
  const end = off + len
  const tEnd = tOff + tLen
  const { view } = target
  let out = tOff
  let at = off
  while (at < end) {
    const control = src[at++]!
    if (control < MAX_LITERAL) {
      const run = control + 1
      if (at + run > end || out + run > tEnd) corrupt()
      for (const stop = at + run; at < stop;) target[out++] = src[at++]!
      continue
    }
    let length = control >>> 5
    if (at + (length === 7 ? 2 : 1) > end) corrupt()
    if (length === 7) length += src[at++]!
    let ref = out - (((control & 31) << 8) | src[at++]!) - 1
    length += 2
    if (ref < tOff || out + length > tEnd) corrupt()
    const stop = out + length
    if (view !== undefined && out - ref >= 8 && stop + 7 <= tEnd) {
      // What the last word writes too much is overwritten later.
      for (; out < stop; out += 8, ref += 8) view.setBigInt64(out, view.getBigInt64(ref, true), true)
      out = stop
    } else while (out < stop) target[out++] = target[ref++]!
  }
  if (out !== tEnd) corrupt()
}
