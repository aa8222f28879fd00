import { command, oneKey } from '../../../shared/command/command.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import { IdempotentAdd } from './idempotent-add.ts'
import { isFromLog } from './optional-log.ts'
import { readStrictId } from './read-id.ts'
import { writeStream } from './write-stream.ts'

const idempotent = new IdempotentAdd()
const id = new StreamId()
const known = new StreamId()

export const xidmprecord = command<ServerContext>({
  name: 'XIDMPRECORD',
  group: 'stream',
  since: '8.6.2',
  arity: 5,
  summary: 'Remembers an entry as the outcome of an idempotent XADD. Not for clients.',
  complexity: 'O(log(N)) for N entries, producers and remembered IDs.',
  syntax: 'key pid iid stream-id',
  flags: ['write', 'denyoom', 'fast'],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    const { reply } = ctx
    if (!readStrictId(ctx, args, 4, id)) return
    if (args.len[2] === 0) return reply.error('ERR producer ID must be non-empty')
    if (args.len[3] === 0) return reply.error('ERR idempotent ID must be non-empty')
    const ref = writeStream(ctx, args, 1)
    if (ref === -1) return
    if (ref === 0) return reply.error(errors.noSuchKey)
    const { streams } = ctx.values
    streams.open(ctx.db)
    idempotent.take(args, 2, 3)
    // A log also remembers entries that were deleted, and its writer may have forgotten an ID before we do.
    const checks = !isFromLog(ctx)
    if (checks && !streams.cursor.find(id)) return reply.error('ERR No such message in stream')
    if (streams.producers.find(idempotent.pid, idempotent.iid, known)) {
      if (known.compare(id) === 0) return reply.ok()
      if (checks) return reply.error('ERR IID already exists for this producer with a different stream ID')
    }
    idempotent.remember(ctx, args, streams, id)
    ctx.dirty++
    reply.ok()
  },
})
