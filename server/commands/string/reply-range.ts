/**
 * GETRANGE and its old name SUBSTR: reply with part of a string, both ends included, negative positions from
 * the end.
 */

import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'

export function replyRange(ctx: ServerContext, args: Args): void {
  const { reply } = ctx
  ctx.brief = true
  let start = args.long(2)
  let end = args.long(3)
  if (Number.isNaN(start) || Number.isNaN(end)) return reply.error(errors.notInteger)
  const ref = ctx.read(args, 1, type.string)
  if (ref === -1) return
  const { valueBytes, valueAt, valueLength } = ctx.db.records
  const length = ref === 0 ? 0 : valueLength
  const backwards = start < 0 && end < 0 && start > end
  if (start < 0) start = Math.max(0, length + start)
  if (end < 0) end = Math.max(0, length + end)
  end = Math.min(end, length - 1)
  if (backwards || start > end || length === 0) reply.bulkText('')
  else reply.bulk(valueBytes, valueAt + start, end - start + 1)
}
