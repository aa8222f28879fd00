/** What the commands of arrays share: their form, their arguments, and the lookup of their key. */
import { parseUnsigned } from '../../../shared/bytes/unsigned.ts'
import { type Command, command } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { ServerContext } from '../../engine/context.ts'
import { countArray } from '../../keyspace/type-indexes.ts'
import type { NodeContext } from '../../subsystems.ts'
import type { Arrays } from '../../values/array/array.ts'
import { Position } from '../../values/array/position.ts'
import type { Slice } from '../../values/slice.ts'
import { type } from '../../values/type-numbers.ts'
import { readLong } from '../long-argument.ts'

export const INVALID_INDEX = 'ERR invalid array index'
/** A longer text is no index, even with zeros before its digits. */
const INDEX_TEXT_MAX = 127
const INT64_MAX = 2n ** 63n - 1n

const checked = new Position()

export function arrayCommand(spec: Omit<Command<NodeContext>, 'group' | 'since'>): Command<NodeContext> {
  return command<NodeContext>({ ...spec, group: 'array', since: '8.8.0' })
}

/** Parses argument i as a number of up to 64 bits; false if it is none. */
export function parsePosition(args: Args, i: number, into: Position): boolean {
  const small = args.integer(i)
  if (small >= 0) {
    into.setNumber(small)
    return true
  }
  const large = args.len[i]! > INDEX_TEXT_MAX ? null : parseUnsigned(args.text(i).split('\0', 1)[0]!)
  if (large !== null) into.setBigInt(large)
  return large !== null
}

/** Parses argument i as an index; false after an error reply. */
export function readIndex({ reply }: ServerContext, args: Args, i: number, into: Position): boolean {
  if (parsePosition(args, i, into) && into.isIndex) return true
  reply.error(INVALID_INDEX)
  return false
}

/** Checks that each `step`-th argument after the key is an index; false after an error reply. */
export function checkIndexes(ctx: ServerContext, args: Args, step: number): boolean {
  for (let i = 2; i < args.argc; i += step) if (!readIndex(ctx, args, i, checked)) return false
  return true
}

/** Parses argument i as the number after LIMIT; NaN after an error reply. */
export function readLimit(ctx: ServerContext, args: Args, i: number): number {
  const limit = readLong(ctx, args, i)
  if (!(limit <= 0)) return limit
  ctx.reply.error('ERR LIMIT must be positive')
  return NaN
}

/** Opens the array at argument 1. Null if the key is missing, undefined after an error reply. */
export function readArray(ctx: ServerContext, args: Args): Arrays | null | undefined {
  return opened(ctx, ctx.read(args, 1, type.array))
}

/** `readArray`, for changes. */
export function writeArray(ctx: ServerContext, args: Args): Arrays | null | undefined {
  return opened(ctx, ctx.write(args, 1, type.array))
}

function opened({ values, db }: ServerContext, ref: number): Arrays | null | undefined {
  if (ref === -1) return undefined
  return ref === 0 ? null : values.arrays.open(db)
}

/** `writeArray`, which creates a missing array; the command must then store an element. */
export function writeOrCreateArray(ctx: ServerContext, args: Args): Arrays | undefined {
  const existing = writeArray(ctx, args)
  if (existing !== null) return existing
  ctx.db.create(type.array, 4, -1)
  countArray(ctx.db)
  const arrays = ctx.values.arrays.create()
  arrays.blocks.giveTo(ctx.db)
  return arrays
}

/** Reports that so many elements of the array at argument 1 have changed. */
export function changed(ctx: ServerContext, args: Args, event: string, elements: number): void {
  ctx.changed(args, 1, 'a', event)
  ctx.dirty += elements - 1
}

/** Ends a command that removes elements, and the key with the last of them. `before`: how many there were. */
export function finishRemoval(ctx: ServerContext, args: Args, event: string, before: number): void {
  const left = ctx.values.arrays.count
  if (left === 0) ctx.db.remove()
  if (left < before) changed(ctx, args, event, before - left)
  if (left === 0) ctx.event(args, 1, 'g', 'del')
  ctx.reply.integer(before - left)
}

/** As in Redis, one that is no signed 64-bit integer is a big number, or in RESP2 a text. */
export function replyPosition(reply: ReplyWriter, { value }: Position): void {
  if (typeof value === 'number') reply.integer(value)
  else if (value <= INT64_MAX) reply.bigInteger(value)
  else reply.bigNumber(value)
}

export function replyElement(reply: ReplyWriter, text: Slice | null): void {
  if (text === null) reply.null()
  else reply.bulk(text.bytes, text.off, text.len)
}
