/** Runs ARINFO. */

import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Arrays } from '../../values/array/array.ts'
import { PAGE_SIZE } from '../../values/array/page.ts'
import { Position, SLICE_SIZE } from '../../values/array/position.ts'
import { readArray, replyPosition } from './open-array.ts'

export function runArinfo(ctx: ServerContext, args: Args): void {
  const { reply } = ctx
  const isFull = args.argc === 3 && args.is(2, 'FULL')
  if (args.argc > 2 && !isFull) return reply.error(errors.syntax)
  const arrays = readArray(ctx, args)
  if (arrays === undefined) return
  if (arrays === null) return reply.error(errors.noSuchKey)
  const next = arrays.readNext(new Position())
  reply.map(isFull ? 12 : 7)
  replyCount(reply, 'count', arrays.count)
  reply.bulkText('len')
  replyPosition(reply, arrays.readLength(new Position()))
  reply.bulkText('next-insert-index')
  replyPosition(reply, next.isIndex ? next : new Position())
  replyCount(reply, 'slices', arrays.sliceCount)
  // The directory has a row for each slice and no empty ones. With one leaf it counts as flat.
  replyCount(reply, 'directory-size', arrays.sliceCount)
  replyCount(reply, 'super-dir-entries', arrays.slices.leaves > 1 ? arrays.slices.leaves : 0)
  replyCount(reply, 'slice-size', SLICE_SIZE)
  if (isFull) replySlices(reply, arrays)
}

function replySlices(reply: ReplyWriter, { slices, count, sliceCount }: Arrays): void {
  let [dense, denseElements, densePositions] = [0, 0, 0]
  for (let exists = slices.seek(0, 1); exists; exists = slices.advance(1)) {
    if (!slices.isDense) continue
    dense++
    denseElements += slices.count
    densePositions += slices.places * PAGE_SIZE
  }
  replyCount(reply, 'dense-slices', dense)
  replyCount(reply, 'sparse-slices', sliceCount - dense)
  replyRatio(reply, 'avg-dense-size', densePositions, dense)
  replyRatio(reply, 'avg-dense-fill', denseElements, densePositions)
  replyRatio(reply, 'avg-sparse-size', count - denseElements, sliceCount - dense)
}

function replyCount(reply: ReplyWriter, name: string, count: number): void {
  reply.bulkText(name)
  reply.integer(count)
}

function replyRatio(reply: ReplyWriter, name: string, amount: number, among: number): void {
  reply.bulkText(name)
  reply.double(among === 0 ? 0 : amount / among)
}
