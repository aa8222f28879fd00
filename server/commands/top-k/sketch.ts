/** What the commands on Top-K sketches share: finding a sketch, and adding to it. */

import type { Args } from '../../../shared/resp/args.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Blocks } from '../../values/paged/blocks.ts'
import { field } from '../../values/paged/fields.ts'
import { Heap, NO_NAME, nameLength } from '../../values/top-k/heap.ts'
import { DEPTH } from '../../values/top-k/layout.ts'
import { addItem } from '../../values/top-k/top-k.ts'
import { topKType } from '../../values/top-k/top-k-type.ts'
import { BRIEF_CELLS } from '../brief.ts'
import { commandsOf, opened, type SketchCommand } from '../sketch/sketch-command.ts'
import { checkWork, hashingSteps } from '../work-limit.ts'

export const topKCommand: SketchCommand = commandsOf('topk')

const heap = new Heap()

/** The heap of the sketch that has just been looked up with this result; valid until the next call. */
export function heapOf(ctx: ServerContext, args: Args, ref: number): Heap {
  const blocks = opened(ctx, ref, topKType, 'TopK: key does not exist')
  heap.open(blocks)
  checkWork(ctx, args, hashingSteps(args, field(blocks, DEPTH)) + (args.argc - 2) * (heap.k >> 6))
  ctx.brief = args.argc * (field(blocks, DEPTH) + (heap.k >> 4)) < BRIEF_CELLS
  return heap
}

/** Adds the item at argument i, and replies with the one that has left the list for it. */
export function addAndReply(ctx: ServerContext, sketch: Heap, args: Args, i: number, amount: number): void {
  const expelled = addItem(sketch, args.buf, args.off[i]!, args.len[i]!, amount)
  if (expelled === NO_NAME) return ctx.reply.null()
  replyName(ctx.reply, sketch.blocks, expelled)
  sketch.blocks.remove(expelled)
}

export function replyName(reply: ReplyWriter, blocks: Blocks, name: number): void {
  const at = blocks.read(name)
  reply.bulk(blocks.bytes, at, nameLength(blocks, name))
}
