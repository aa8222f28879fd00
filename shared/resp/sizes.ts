/** How many bytes things take in RESP. */
import type { Args } from './args.ts'

/** The line that begins an array of `n` elements, or a bulk string of `n` bytes. */
export function headSize(n: number): number {
  return String(n).length + 3
}

export function bulkSize(length: number): number {
  return headSize(length) + length + 2
}

/** A request as it arrived; one that was kept or inline, as an array. */
export function encodedSize(args: Args): number {
  if (args.end > args.start) return args.end - args.start
  let bytes = headSize(args.argc)
  for (let i = 0; i < args.argc; i++) bytes += bulkSize(args.len[i]!)
  return bytes
}
