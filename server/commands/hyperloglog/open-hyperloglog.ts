/** Finds the HyperLogLog under a key, and holds the copy that commands work on. */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { withView } from '../../../shared/bytes/view.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { DENSE, encodingOf, isHyperLogLog, REGISTERS } from '../../values/hyperloglog/form.ts'
import { HyperLogLog } from '../../values/hyperloglog/hyperloglog.ts'
import { type } from '../../values/type-numbers.ts'

/** The one HyperLogLog that the running command builds or changes. */
export const workbench = new HyperLogLog()

export const CORRUPTED = 'INVALIDOBJ Corrupted HLL object detected'

/**
 * Checks the record that `ctx.readString` or `writeString` has just looked up; -1 after an error reply, when
 * it is not a HyperLogLog.
 */
function checkHyperLogLog(ctx: ServerContext, ref: number): number {
  if (ref === 0 || ref === -1) return ref
  const { valueBytes, valueAt, valueLength } = ctx.db.records
  if (isHyperLogLog(valueBytes, valueAt, valueLength)) return ref
  ctx.reply.error('WRONGTYPE Key is not a valid HyperLogLog string value.')
  return -1
}

/**
 * `checkHyperLogLog` for a command that may change the value: as in Redis, its encoding is raw from then on,
 * changed or not.
 */
export function openHyperLogLog(ctx: ServerContext, found: number): number {
  const ref = checkHyperLogLog(ctx, found)
  if (ref !== 0 && ref !== -1) ctx.db.resize(ctx.db.records.valueLength)
  return ref
}

/**
 * Stores the workbench's contents under the key at argument i, which must have been looked up last, for
 * changes, as `ref` (0 for none).
 */
export function storeHyperLogLog(ctx: ServerContext, ref: number): void {
  const { db } = ctx
  const { bytes, length } = workbench
  if (ref === 0) db.create(type.string, length, -1)
  db.resize(length)
  copyBytes(bytes, 0, db.records.valueBytes, db.records.valueAt, length)
}

/** The combined registers of several HyperLogLogs, one byte each. */
export const ranks: Uint8Array = withView(Buffer.alloc(REGISTERS))

/**
 * Sets `ranks` to the maximum of each register over the keys at arguments `from` and up. Returns whether one
 * of them is dense; null after an error reply, when a key holds no HyperLogLog.
 */
export function mergeKeys(ctx: ServerContext, args: Args, from: number): { dense: boolean } | null {
  const { records } = ctx.db
  let dense = false
  ranks.fill(0)
  for (let i = from; i < args.argc; i++) {
    const ref = checkHyperLogLog(ctx, ctx.read(args, i, type.string))
    if (ref === -1) return null
    if (ref === 0) continue
    const { valueBytes, valueAt, valueLength } = records
    if (!workbench.merge(valueBytes, valueAt, valueLength, ranks)) {
      ctx.reply.error(CORRUPTED)
      return null
    }
    if (encodingOf(valueBytes, valueAt) === DENSE) dense = true
  }
  return { dense }
}
