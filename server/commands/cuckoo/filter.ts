/** What the commands on Cuckoo filters share: finding and creating a filter. */

import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { hasItem, Item } from '../../values/cuckoo/cuckoo.ts'
import { cuckooType } from '../../values/cuckoo/cuckoo-type.ts'
import { addLayer, beginFilter, type FilterHeader, layerBytes } from '../../values/cuckoo/layers.ts'
import type { Blocks } from '../../values/paged/blocks.ts'
import { bytesIn } from '../sketch/chunks.ts'
import { checkRoom } from '../sketch/room.ts'
import { commandsOf, createValue, opened, type SketchCommand } from '../sketch/sketch-command.ts'
import { beginWork, isOverworked, TOO_MUCH_WORK } from '../work-limit.ts'

export const cuckooCommand: SketchCommand = commandsOf('cf')

export const NOT_FOUND = 'ERR not found'
export const EXISTS = 'ERR item exists'

const item = new Item()

/** Valid until the next call. */
export function itemAt(args: Args, i: number): Item {
  return item.of(args.buf, args.off[i]!, args.len[i]!)
}

export function readFilter(ctx: ServerContext, args: Args): Blocks {
  return opened(ctx, ctx.db.read(args, 1), cuckooType, NOT_FOUND)
}

/** Opens the filter that has just been looked up. As in Redis, a key of another type counts as missing. */
export function isFilter(ctx: ServerContext, ref: number): boolean {
  return ref !== 0 && ctx.holds(cuckooType)
}

/** Replies whether the filter has each item. */
export function replyPresence(ctx: ServerContext, args: Args): void {
  const exists = isFilter(ctx, ctx.db.read(args, 1))
  beginWork()
  for (let i = 2; i < args.argc; i++)
    if (isOverworked(ctx, args)) ctx.reply.error(TOO_MUCH_WORK)
    else ctx.reply.boolean(exists && hasItem(ctx.values.blocks, itemAt(args, i)))
}

/** Creates a filter with empty layers under the key looked up last, a missing one. */
export function createFilter(ctx: ServerContext, args: Args, shape: FilterHeader): void {
  const layers = Array.from({ length: shape.layerCount }, (_, n) => ({ bytes: layerBytes(shape, n) }))
  checkRoom(ctx, bytesIn(layers))
  const blocks = createValue(ctx, cuckooType)
  beginFilter(blocks, shape)
  for (const { bytes } of layers) addLayer(blocks, bytes)
  ctx.changedSilently(args, 1)
}

/** `createFilter` for a new filter. The log names all its settings, since a replica's may differ. */
export function reserveFilter(ctx: ServerContext, args: Args, capacity: number, shape: FilterHeader): void {
  createFilter(ctx, args, shape)
  const log = ctx.logAs('CF.RESERVE')?.arg(args, 1).number(capacity)
  log?.text('BUCKETSIZE').number(shape.bucketSize).text('MAXITERATIONS').number(shape.kicks)
  log?.text('EXPANSION').number(shape.growth)
}
