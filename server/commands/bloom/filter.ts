/** What the commands on Bloom filters share: finding, creating and filling a filter. */

import type { Args } from '../../../shared/resp/args.ts'
import { ERROR_RATE_MAX } from '../../config/directives/filters.ts'
import type { Settings } from '../../config/settings.ts'
import type { ServerContext } from '../../engine/context.ts'
import { addMissedItem, hasItem } from '../../values/bloom/bloom.ts'
import { bloomType } from '../../values/bloom/bloom-type.ts'
import {
  addLayer,
  beginChain,
  fitTogether,
  isScaling,
  isValidLayer,
  layersOf,
  option,
  planFirstLayer,
  planNextLayer,
} from '../../values/bloom/layers.ts'
import type { Blocks } from '../../values/paged/blocks.ts'
import { BRIEF_COUNT } from '../brief.ts'
import { ADDED, Outcomes, REFUSED } from '../sketch/outcomes.ts'
import { checkRoom, lackOfRoom } from '../sketch/room.ts'
import {
  commandsOf,
  createValue,
  opened,
  Refusal,
  replyItemError,
  type SketchCommand,
} from '../sketch/sketch-command.ts'
import { beginWork, isOverworked, TOO_MUCH_WORK } from '../work-limit.ts'

export const bloomCommand: SketchCommand = commandsOf('bf')

export const NOT_FOUND = 'ERR not found'
export const EXISTS = 'ERR item exists'
const FULL = 'ERR non scaling filter is full'
const CANNOT_GROW = 'ERR problem inserting into filter'

export interface Reservation {
  error: number
  capacity: number
  /** With 0 the filter does not scale. */
  growth: number
  isNonScaling: boolean
}

const outcomes = new Outcomes()

export function defaults({ bfErrorRate, bfInitialSize, bfExpansionFactor }: Settings): Reservation {
  return { error: bfErrorRate, capacity: bfInitialSize, growth: bfExpansionFactor, isNonScaling: false }
}

export function readFilter(ctx: ServerContext, args: Args): Blocks {
  return opened(ctx, ctx.db.read(args, 1), bloomType, NOT_FOUND)
}

/** Replies whether the filter has each item. As in Redis, a key of another type has none. */
export function replyPresence(ctx: ServerContext, args: Args): void {
  const isFilter = ctx.db.read(args, 1) !== 0 && ctx.holds(bloomType)
  beginWork()
  for (let i = 2; i < args.argc; i++)
    if (isOverworked(ctx, args)) ctx.reply.error(TOO_MUCH_WORK)
    else ctx.reply.boolean(isFilter && hasItem(ctx.values.blocks, args.buf, args.off[i]!, args.len[i]!))
}

/** Creates a filter under the key looked up last, a missing one. */
export function createFilter(ctx: ServerContext, args: Args, wanted: Reservation): void {
  const { error, capacity, growth, isNonScaling } = wanted
  const options = option.exactSize | option.wideHash | (isNonScaling || growth === 0 ? option.nonScaling : 0)
  const layer = planFirstLayer(options, capacity, Math.min(error, ERROR_RATE_MAX))
  if (!(layer.error > 0)) throw new Refusal('ERR could not create filter')
  checkRoom(ctx, layer.bytes)
  const blocks = createValue(ctx, bloomType)
  beginChain(blocks, options, growth)
  addLayer(blocks, layer)
  ctx.changedSilently(args, 1)
}

/**
 * Adds the items from argument `first` on, up to the first that is refused. A missing filter is created as
 * `wanted`, or else with the server's settings; the log names them all, since a replica's may differ.
 */
export function addItems(ctx: ServerContext, args: Args, first: number, wanted?: Reservation): Outcomes {
  const ref = ctx.db.write(args, 1)
  const created = ref === 0 ? (wanted ?? defaults(ctx.server.settings)) : null
  ctx.brief = args.argc < BRIEF_COUNT
  if (created !== null) createFilter(ctx, args, created)
  const blocks = created !== null ? ctx.values.blocks : opened(ctx, ref, bloomType, NOT_FOUND)
  beginWork()
  outcomes.begin(args.argc - first)
  for (let i = first; i < args.argc && outcomes.error === null; i++) {
    if (isOverworked(ctx, args)) {
      outcomes.refuse(TOO_MUCH_WORK)
      break
    }
    const isNew = !hasItem(blocks, args.buf, args.off[i]!, args.len[i]!)
    const error = !isNew || addMissedItem(blocks) ? null : addInNewLayer(ctx, blocks)
    if (error === null) outcomes.note(isNew)
    else outcomes.refuse(error)
  }
  if (outcomes.added === 0) return outcomes
  if (created === null) ctx.changedSilently(args, 1)
  if (created !== null || outcomes.error !== null) logInsert(ctx, args, first, created)
  return outcomes
}

export function replyOutcome(ctx: ServerContext, result: Outcomes, item: number): void {
  if (result.of(item) !== REFUSED) ctx.reply.boolean(result.of(item) === ADDED)
  else if (result.error === FULL) replyItemError(ctx, FULL)
  else ctx.reply.error(result.error!)
}

export function replyOutcomes(ctx: ServerContext, result: Outcomes): void {
  ctx.reply.array(result.count)
  for (let item = 0; item < result.count; item++) replyOutcome(ctx, result, item)
}

/** Adds the item that was just missed; returns the error if the filter cannot grow. */
function addInNewLayer(ctx: ServerContext, blocks: Blocks): string | null {
  if (!isScaling(blocks)) return FULL
  const layer = planNextLayer(blocks)
  if (!(layer.error > 0)) return CANNOT_GROW
  const error = lackOfRoom(ctx, layer.bytes, blocks.footprint)
  if (error !== null) return error
  if (!isValidLayer(layer) || !fitTogether([...layersOf(blocks), layer])) return CANNOT_GROW
  ctx.brief = false
  addLayer(blocks, layer)
  addMissedItem(blocks)
  return null
}

function logInsert(ctx: ServerContext, args: Args, first: number, created: Reservation | null): void {
  const log = ctx.logAs('BF.INSERT')?.arg(args, 1)
  if (created !== null) {
    log?.text('CAPACITY').number(created.capacity).text('ERROR').number(created.error)
    log?.text('EXPANSION').number(created.growth)
    if (created.isNonScaling) log?.text('NONSCALING')
  }
  outcomes.logAdded(log?.text('ITEMS'), args, first)
}
