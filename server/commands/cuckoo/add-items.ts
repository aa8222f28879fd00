/** The four commands that add to a Cuckoo filter. Those with `isUnique` pass over an item that it has. */

import type { Args } from '../../../shared/resp/args.ts'
import { CAPACITY_MAX } from '../../config/directives/filters.ts'
import type { Settings } from '../../config/settings.ts'
import type { ServerContext } from '../../engine/context.ts'
import { addItem, hasItem, type Item } from '../../values/cuckoo/cuckoo.ts'
import { cuckooType } from '../../values/cuckoo/cuckoo-type.ts'
import {
  addLayer,
  type FilterHeader,
  LAYERS_MAX,
  layerBytes,
  layerCountOf,
  planShape,
  shapeOf,
} from '../../values/cuckoo/layers.ts'
import type { Blocks } from '../../values/paged/blocks.ts'
import { BRIEF_COUNT } from '../brief.ts'
import { hasLimits } from '../has-limits.ts'
import { badArity, integerAt, letterAt, valueAfter, within } from '../sketch/arguments.ts'
import { ADDED, Outcomes } from '../sketch/outcomes.ts'
import { lackOfRoom } from '../sketch/room.ts'
import { opened, Refusal } from '../sketch/sketch-command.ts'
import { beginWork, isOverworked, TOO_MUCH_WORK } from '../work-limit.ts'
import { itemAt, NOT_FOUND, reserveFilter } from './filter.ts'

const TOO_MANY_LAYERS = 'Maximum expansions reached'
const CAPACITY_RANGE = `Capacity must be in the range [cf-bucket-size * 2, ${CAPACITY_MAX}]`
/** Distinct items fill more of a filter's bytes than this before it grows. */
const FULL_SHARE = 1 / 16

const outcomes = new Outcomes()

/** CF.ADD and CF.ADDNX. */
export function addOne(ctx: ServerContext, args: Args, isUnique: boolean): void {
  addItems(ctx, args, 2, isUnique, ctx.server.settings.cfInitialSize)
  if (outcomes.error !== null) ctx.reply.error(outcomes.error)
  else ctx.reply.boolean(outcomes.added === 1)
}

/** CF.INSERT and CF.INSERTNX. */
export function addMany(ctx: ServerContext, args: Args, isUnique: boolean): void {
  const { reply } = ctx
  const { cfInitialSize, cfBucketSize } = ctx.server.settings
  let capacity = cfInitialSize
  let creates = true
  let i = 2
  for (; i < args.argc && letterAt(args, i, 0) !== 'I'; i++) {
    const letter = letterAt(args, i, 0)
    if (letter === 'N') creates = false
    else if (letter === 'C') {
      i = valueAfter(args, i)
      capacity = integerAt(args, i, 'Bad capacity')
      within(capacity, hasLimits(ctx) ? 2 * cfBucketSize : 2, CAPACITY_MAX, CAPACITY_RANGE)
    } else throw new Refusal('Unknown argument received')
  }
  if (i + 1 >= args.argc) throw badArity(args)
  if (!creates) opened(ctx, ctx.db.write(args, 1), cuckooType, NOT_FOUND)
  addItems(ctx, args, i + 1, isUnique, capacity)
  reply.array(outcomes.count)
  for (let item = 0; item < outcomes.count; item++) {
    if (reply.resp3 && !isUnique) reply.boolean(outcomes.of(item) === ADDED)
    else reply.integer(outcomes.of(item))
  }
}

/** Adds the items from argument `first` on. A missing filter is created with this capacity. */
function addItems(ctx: ServerContext, args: Args, first: number, isUnique: boolean, capacity: number): void {
  const { blocks } = ctx.values
  const ref = ctx.db.write(args, 1)
  ctx.brief = args.argc < BRIEF_COUNT
  if (ref !== 0) opened(ctx, ref, cuckooType, NOT_FOUND)
  if (!mayHaveMore(ctx, ref === 0 ? 1 : layerCountOf(blocks))) throw new Refusal(TOO_MANY_LAYERS)
  if (ref === 0) reserveFilter(ctx, args, capacity, defaultShape(ctx.server.settings, capacity))
  beginWork()
  outcomes.begin(args.argc - first)
  for (let i = first; i < args.argc; i++) {
    if (isOverworked(ctx, args)) {
      outcomes.refuse(TOO_MUCH_WORK)
      continue
    }
    const item = itemAt(args, i)
    const isNew = !isUnique || !hasItem(blocks, item)
    const error = !isNew || addItem(blocks, item) ? null : addInNewLayer(ctx, blocks, item)
    if (error === null) outcomes.note(isNew)
    else outcomes.refuse(error)
  }
  if (outcomes.added === 0) return
  if (ref !== 0) ctx.changedSilently(args, 1)
  if (ref === 0 || outcomes.error !== null)
    outcomes.logAdded(ctx.logAs('CF.INSERT')?.arg(args, 1).text('ITEMS'), args, first)
}

function defaultShape(
  { cfBucketSize, cfMaxIterations, cfExpansionFactor }: Settings,
  capacity: number,
): FilterHeader {
  if (capacity < 2 * cfBucketSize) throw new Refusal(CAPACITY_RANGE)
  return planShape(capacity, cfBucketSize, cfMaxIterations, cfExpansionFactor)
}

function mayHaveMore(ctx: ServerContext, layerCount: number): boolean {
  return layerCount < ctx.server.settings.cfMaxExpansions || !hasLimits(ctx)
}

/** Returns the error if the filter cannot grow. */
function addInNewLayer(ctx: ServerContext, blocks: Blocks, item: Item): string | null {
  const shape = shapeOf(blocks)
  if (shape.growth === 0) return 'Filter is full'
  if (shape.layerCount === LAYERS_MAX) return TOO_MANY_LAYERS
  const bytes = layerBytes(shape, shape.layerCount)
  // As in Redis, a request that has begun may pass cf-max-expansions. But not with equal items, which would
  // take a layer for every few of them.
  const isSparse = shape.items < FULL_SHARE * blocks.footprint
  if (isSparse && !mayHaveMore(ctx, shape.layerCount)) return TOO_MANY_LAYERS
  const error = lackOfRoom(ctx, bytes, blocks.footprint)
  if (error !== null) return error
  ctx.brief = false
  addLayer(blocks, bytes)
  addItem(blocks, item)
  return null
}
