/**
 * SSCAN, HSCAN and ZSCAN. A small collection is returned whole, whatever the cursor; a large one in steps
 * over its table until there are enough elements.
 */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Slice } from '../../values/slice.ts'
import type { Values } from '../../values/values.ts'
import { Places } from './places.ts'
import { gatherScan, readCursor } from './scan-cursor.ts'
import { matchesScan, readScanOptions, type ScanOptions } from './scan-options.ts'

/** What the scan of a type of collection needs; one collection is open at a time. */
export interface ScanKind {
  /** Opens the key at argument 1 for reading: false when it does not exist, null after an error reply. */
  open(ctx: ServerContext, args: Args): boolean | null
  isLarge(values: Values): boolean
  /** One step over the table of a large one: see `MemberTable.scan`. */
  scan(values: Values, cursor: number, emit: (place: number) => void): number
  /** Moves to the element of a large collection at a place that `scan` emitted. */
  visit(values: Values, place: number): void
  /** Moves to the element of a small collection at a position; returns the next position, -1 at the end. */
  walk(values: Values, position: number): number
  /** The current element; null when it is expired. */
  element(ctx: ServerContext): Slice | null
  /** Replies with the current element. */
  reply(ctx: ServerContext, options: ScanOptions): void
  /** Number of reply elements that `reply` writes. */
  words(options: ScanOptions): number
}

/** `extra`: see `readScanOptions`. */
export function scanCollection(
  ctx: ServerContext,
  args: Args,
  kind: ScanKind,
  extra: 'NOVALUES' | 'NOSCORES' | '' = '',
): void {
  const { values } = ctx
  const cursor = readCursor(ctx, args, 2)
  const exists = cursor < 0 ? null : kind.open(ctx, args)
  if (exists === null) return
  if (!exists) return replyHead(ctx, 0, 0)
  const options = readScanOptions(ctx, args, 3, extra)
  if (options === null) return
  const large = kind.isLarge(values)
  const { arena } = ctx.server.keyspace
  const found = new Places()
  let next = 0
  if (large) {
    next = gatherScan(ctx, cursor, options.count, found, (at, emit) => kind.scan(values, at, emit))
    let kept = 0
    for (let i = 0; i < found.count; i++) {
      const ref = found.fetch(arena, i)
      kind.visit(values, ref)
      if (isShown(ctx, args, kind, options)) found.items[kept++] = ref
    }
    found.count = kept
  } else {
    for (let at = 0, behind = kind.walk(values, 0); behind !== -1; behind = kind.walk(values, at)) {
      if (isShown(ctx, args, kind, options)) found.add(at)
      at = behind
    }
  }
  replyHead(ctx, next, found.count * kind.words(options))
  for (let i = 0; i < found.count; i++) {
    if (large) kind.visit(values, found.fetch(arena, i))
    else kind.walk(values, found.items[i]!)
    kind.reply(ctx, options)
  }
}

function isShown(ctx: ServerContext, args: Args, kind: ScanKind, { pattern }: ScanOptions): boolean {
  const element = kind.element(ctx)
  return element !== null && matchesScan(args, pattern, element.bytes, element.off, element.len)
}

function replyHead({ reply }: ServerContext, cursor: number, words: number): void {
  reply.array(2)
  reply.bulkInteger(cursor)
  reply.array(words)
}
