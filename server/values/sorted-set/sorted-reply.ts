/**
 * Replies with members of a LARGE sorted set as bulk strings, directly from the entries that a leaf refers
 * to: for ZRANGE and other replies with many members.
 */

import { digits, writeInteger } from '../../../shared/bytes/integer.ts'
import { viewOf } from '../../../shared/bytes/view.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { LINE_END, SHORT_BULK, writeShortBulk } from '../../../shared/resp/short-bulk.ts'
import type { Arena } from '../../memory/arena.ts'
import { prefetchBlocks } from '../../memory/prefetch-blocks.ts'
import { byteIndex, segmentIndex } from '../../memory/reference.ts'
import { contentAt, readLength } from '../table/member-entry.ts'

/** The most bytes of a short member and a score with their framing. */
const ROOM = 160

/** First entries of runs that were touched recently, each in a slot chosen by its lowest bits. */
const RECENT = 16
const recent = new Int32Array(RECENT)

/**
 * Replies with `n` members, whose references are at `words[at]` and on in steps of `step`; with `scores`,
 * each is followed by its score, at the same offset from `scoreAt`, as in RESP2.
 */
export function replyRun(
  reply: ReplyWriter,
  arena: Arena,
  words: Int32Array,
  at: number,
  n: number,
  step: number,
  scores: Float64Array | null,
  scoreAt: number,
): void {
  if (n > 1) touch(arena, words, at, n, step)
  const { views } = arena
  const end = at + n * step
  for (;;) {
    const { buf } = reply
    const out = viewOf(buf)
    const last = buf.length - ROOM
    let to = reply.pos
    // Writes short members with whole scores, which are almost all, and calls functions for any other in
    // between.
    for (; at !== end && to <= last; at += step, scoreAt += step) {
      const ref = words[at]!
      const view = views[segmentIndex(ref)]!
      const start = byteIndex(ref) + 8
      const length = view.getUint8(start)
      if (length >= SHORT_BULK) break
      if (scores === null) {
        to = writeShortBulk(out, to, view, start + 1, length)
        continue
      }
      const score = scores[scoreAt]!
      if (!Number.isSafeInteger(score) || score === 0) break
      to = writeScore(buf, out, writeShortBulk(out, to, view, start + 1, length), score)
    }
    reply.pos = to
    if (at === end) return
    const ref = words[at]!
    const bytes = arena.bytes[segmentIndex(ref)]!
    const start = byteIndex(ref) + 8
    reply.bulk(bytes, contentAt(bytes, start), readLength(bytes, start))
    if (scores !== null) reply.double(scores[scoreAt]!)
    at += step
    scoreAt += step
    if (at === end) return
  }
}

/**
 * Prefetches the entries (100 members of a million: 8 us instead of 11). Clients often ask for the same range
 * again at once; this is then skipped.
 */
function touch(arena: Arena, words: Int32Array, at: number, n: number, step: number): void {
  const first = words[at]!
  const slot = first & (RECENT - 1)
  if (recent[slot] === first) return
  recent[slot] = first
  const from = step > 0 ? at : at - n + 1
  prefetchBlocks(arena, words, from, from + n)
}

/** Writes a whole number as a bulk string. */
function writeScore(buf: Uint8Array, out: DataView, to: number, score: number): number {
  buf[to++] = 36
  to = writeInteger(buf, to, digits(score))
  out.setUint16(to, LINE_END)
  to = writeInteger(buf, to + 2, score)
  out.setUint16(to, LINE_END)
  return to + 2
}
