import { command, oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { denseRaise } from '../../values/hyperloglog/dense.ts'
import { FEW_MAX, FewRegisters } from '../../values/hyperloglog/few-registers.ts'
import { DENSE, encodingOf, forgetCardinality } from '../../values/hyperloglog/form.ts'
import { CORRUPT, fitsSparse, sparseEdit, sparsePlan, sparseSeek } from '../../values/hyperloglog/sparse.ts'
import { type } from '../../values/type-numbers.ts'
import { CORRUPTED, openHyperLogLog, storeHyperLogLog, workbench } from './open-hyperloglog.ts'

export const pfadd = command<ServerContext>({
  name: 'PFADD',
  group: 'hyperloglog',
  since: '2.8.9',
  arity: -2,
  summary: 'Counts elements into a HyperLogLog, and tells whether that changed it.',
  complexity: 'O(N) for N elements.',
  syntax: 'key [element]...',
  flags: ['write', 'denyoom', 'fast'],
  keys: oneKey('RW', 'insert'),
  run(ctx, args) {
    const { reply } = ctx
    const ref = openHyperLogLog(ctx, ctx.write(args, 1, type.string))
    if (ref === -1) return
    const updated = ref === 0 ? addToNew(ctx, args) : addToOld(ctx, args)
    if (updated === null) return reply.error(CORRUPTED)
    if (updated > 0) {
      ctx.changed(args, 1, '$', 'pfadd')
      ctx.dirty += updated - 1
    }
    reply.integer(updated > 0 ? 1 : 0)
  },
})

/**
 * Adds the elements to the HyperLogLog looked up last, in place. Returns how many changed a register; null
 * when its bytes are invalid.
 */
function addToOld(ctx: ServerContext, args: Args): number | null {
  const { argc, buf, off, len } = args
  const { records } = ctx.db
  let updated = 0
  for (let i = 2; i < argc; i++) {
    workbench.hash(buf, off[i]!, len[i]!)
    const { index, rank } = workbench
    const isDense = encodingOf(records.valueBytes, records.valueAt) === DENSE
    const raised = isDense
      ? denseRaise(records.valueBytes, records.valueAt, index, rank)
      : raiseSparse(ctx, index, rank)
    if (raised === null) {
      if (updated === 0) return null
      // The earlier elements stay, so the replicas need them too.
      forgetCardinality(records.valueBytes, records.valueAt)
      ctx.changed(args, 1, '$', 'pfadd')
      ctx.logAs(args.text(0))?.args(args, 1, i)
      return null
    }
    if (raised) updated++
  }
  if (updated > 0) forgetCardinality(records.valueBytes, records.valueAt)
  return updated
}

/** `denseRaise` for a sparse HyperLogLog, which may become dense; null when its bytes are invalid. */
function raiseSparse(ctx: ServerContext, index: number, rank: number): boolean | null {
  const { db } = ctx
  const { records } = db
  const { valueLength } = records
  const old = sparseSeek(records.valueBytes, records.valueAt, valueLength, index)
  if (old === CORRUPT) return null
  if (old >= rank) return false
  const growth = sparsePlan(records.valueBytes, records.valueAt, index, rank)
  const { hllSparseMaxBytes } = ctx.server.settings
  if (!fitsSparse(valueLength, growth, hllSparseMaxBytes)) {
    workbench.load(records.valueBytes, records.valueAt, valueLength)
    if (workbench.raise(index, rank, 0) === null) return null
    storeHyperLogLog(ctx, records.ref)
    return true
  }
  if (growth > 0) db.resize(valueLength + growth)
  const length = sparseEdit(records.valueBytes, records.valueAt, valueLength)
  if (length !== records.valueLength) db.resize(length)
  return true
}

/** `addToOld` for a missing key; creating it is a change in itself. */
function addToNew(ctx: ServerContext, args: Args): number {
  const sparseMax = ctx.server.settings.hllSparseMaxBytes
  let updated = args.argc - 2 <= FEW_MAX ? createOfFew(args, sparseMax) : 0
  if (updated === 0) updated = createOfMany(args, sparseMax)
  workbench.forgetCardinality()
  storeHyperLogLog(ctx, 0)
  return updated
}

const few = new FewRegisters()

/**
 * Makes a HyperLogLog of a few elements on the workbench. Returns 0 when there are too many and
 * `createOfMany` must do it.
 */
function createOfFew({ argc, buf, off, len }: Args, sparseMax: number): number {
  let updated = 1
  few.count = 0
  for (let i = 2; i < argc; i++) {
    workbench.hash(buf, off[i]!, len[i]!)
    if (few.raise(workbench.index, workbench.rank)) updated++
  }
  return workbench.createOf(few, sparseMax) ? updated : 0
}

function createOfMany({ argc, buf, off, len }: Args, sparseMax: number): number {
  let updated = 1
  workbench.create()
  for (let i = 2; i < argc; i++) {
    workbench.hash(buf, off[i]!, len[i]!)
    if (workbench.raise(workbench.index, workbench.rank, sparseMax) === true) updated++
  }
  return updated
}
