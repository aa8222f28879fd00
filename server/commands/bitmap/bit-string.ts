/** Grows the string of a bitmap command to the length that its bits need. */

import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'
import { demandLength } from '../string/length-limit.ts'

/**
 * Makes the string at argument 1 at least `length` bytes long, padded with zeros, and loads it for changes.
 * Returns by how many bytes it grew; -1 after an error reply, when the key holds another type.
 */
export function growString(ctx: ServerContext, args: Args, length: number): number {
  const ref = ctx.write(args, 1, type.string)
  if (ref === -1) return -1
  const { db } = ctx
  const { records } = db
  const before = ref === 0 ? 0 : records.valueLength
  if (length > before) demandLength(ctx, length)
  if (ref === 0) db.create(type.string, length, -1)
  db.resize(Math.max(before, length))
  if (length <= before) return 0
  zero(records.valueBytes, records.valueAt + before, records.valueAt + length)
  return length - before
}

/** Up to this many bytes a JavaScript loop is faster than a call of native code. */
const LOOPED_MAX = 64

function zero(bytes: Uint8Array, from: number, to: number): void {
  if (to - from > LOOPED_MAX) bytes.fill(0, from, to)
  else for (let i = from; i < to; i++) bytes[i] = 0
}
