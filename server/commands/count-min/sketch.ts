/** What the commands on count-min sketches share: finding and creating a sketch. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { createSketch, sketchBytes } from '../../values/count-min/count-min.ts'
import { countMinType } from '../../values/count-min/count-min-type.ts'
import type { Blocks } from '../../values/paged/blocks.ts'
import { checkRoom } from '../sketch/room.ts'
import { commandsOf, createValue, opened, Refusal, type SketchCommand } from '../sketch/sketch-command.ts'

export const countMinCommand: SketchCommand = commandsOf('cms')

/** The sketch that has just been looked up with this result. */
export function sketchOf(ctx: ServerContext, ref: number): Blocks {
  return opened(ctx, ref, countMinType, 'CMS: key does not exist')
}

export function checkNewKey(ctx: ServerContext, args: Args): void {
  if (ctx.db.write(args, 1) !== 0) throw new Refusal('CMS: key already exists')
}

/** Creates a sketch after `checkNewKey`, and replies. */
export function initSketch(ctx: ServerContext, args: Args, width: number, depth: number): void {
  if (!(depth >= 1 && width * depth < 2 ** 63)) throw new Refusal('CMS: invalid init arguments')
  checkRoom(ctx, sketchBytes(width, depth))
  createSketch(createValue(ctx, countMinType), width, depth)
  ctx.changedSilently(args, 1)
  ctx.reply.ok()
}
