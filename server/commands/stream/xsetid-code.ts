/** Runs XSETID. */
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import { readStrictId } from './read-id.ts'
import { writeStream } from './write-stream.ts'

const id = new StreamId()
const maxDeleted = new StreamId()
const top = new StreamId()

export function runXsetid(ctx: ServerContext, args: Args): void {
  const { reply } = ctx
  if (!readStrictId(ctx, args, 2, id)) return
  let added = -1n
  maxDeleted.setNumbers(0, 0)
  for (let i = 3; i < args.argc; i += 2) {
    const more = i + 1 < args.argc
    if (args.is(i, 'ENTRIESADDED') && more) {
      const n = args.int64(i + 1)
      if (n === null) return reply.error(errors.notInteger)
      if (n < 0n) return reply.error('ERR entries_added must be positive')
      added = n
    } else if (args.is(i, 'MAXDELETEDID') && more) {
      if (!readStrictId(ctx, args, i + 1, maxDeleted)) return
      if (id.compare(maxDeleted) < 0) return reply.error(`${SMALLER} the provided max_deleted_entry_id`)
    } else return reply.error(errors.syntax)
  }
  const ref = writeStream(ctx, args, 1)
  if (ref === -1) return
  if (ref === 0) return reply.error(errors.noSuchKey)
  const { streams } = ctx.values
  streams.open(ctx.db)
  if (streams.compareMaxDeleted(id) < 0) return reply.error(`${SMALLER} current max_deleted_entry_id`)
  if (streams.length > 0) {
    streams.edge(false, top)
    if (id.compare(top) < 0) return reply.error(`${SMALLER} the target stream top item`)
    if (added >= 0n && BigInt(streams.length) > added) {
      return reply.error('ERR The entries_added specified in XSETID is smaller than the target stream length')
    }
  }
  streams.setLast(id)
  if (added >= 0n) streams.resetAdded(added)
  if (!maxDeleted.isZero) streams.setMaxDeleted(maxDeleted)
  reply.ok()
  ctx.dirty++
  ctx.event(args, 1, 't', 'xsetid')
}

const SMALLER = 'ERR The ID specified in XSETID is smaller than'
