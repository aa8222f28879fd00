/**
 * XNACK: pending entries lose their consumer, and whoever claims next gets them first, however short their
 * idle time. A log may add EXACT: then FORCE also makes entries pending that were deleted.
 */

import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { NACK_IDS_MAX, OPTIONAL_NACK } from '../../log/optional-commands.ts'
import type { StreamId } from '../../values/stream/stream-id.ts'
import { DELIVERIES_MAX } from '../../values/stream/stream-pending.ts'
import { inError } from './consumer.ts'
import { openGroup } from './open-group.ts'
import { isFromLog, logOptional } from './optional-log.ts'
import { readIds } from './read-ids.ts'
import { writeStream } from './write-stream.ts'

/** What each mode makes of the number of deliveries. */
const MODES: readonly (readonly [string, (count: bigint) => bigint])[] = [
  ['SILENT', count => (count > 0n ? count - 1n : count)],
  ['FAIL', count => count],
  ['FATAL', () => DELIVERIES_MAX],
]

interface Request {
  deliveries: (before: bigint) => bigint
  /** The IDs are at the arguments `[from, to)`. */
  from: number
  to: number
  force: boolean
  exact: boolean
}

/** Entries that were released one after the other, with the same number of deliveries. */
interface Run {
  readonly ids: StreamId[]
  readonly deliveries: bigint
}

export function runXnack(ctx: ServerContext, args: Args): void {
  const { reply } = ctx
  if (!openGroup(ctx, args, writeStream(ctx, args, 1))) return
  const request = readRequest(ctx, args)
  if (typeof request === 'string') return reply.error(request)
  const ids = readIds(ctx, args, request.from, request.to)
  if (ids === null) return
  const runs = release(ctx, ids, request)
  const released = runs.reduce((sum, run) => sum + run.ids.length, 0)
  reply.integer(released)
  if (released === 0) return
  ctx.dirty += released
  if (ctx.server.replicationLog.active) for (const run of runs) log(ctx, args, run)
  // Wakes clients that wait in XREADGROUP CLAIM.
  ctx.db.grew()
}

/** Parses everything after the group, except the IDs themselves; or returns an error text. */
function readRequest(ctx: ServerContext, args: Args): Request | string {
  const mode = MODES.find(([name]) => args.is(3, name))
  if (mode === undefined) return 'ERR mode must be SILENT, FAIL, or FATAL'
  const request: Request = { deliveries: mode[1], from: 0, to: 0, force: false, exact: false }
  for (let i = 4; i < args.argc; i++) {
    const more = i + 1 < args.argc
    if (args.is(i, 'IDS') && more) {
      const count = args.int64(++i)
      if (count === null || count <= 0n) return 'ERR numids must be a positive integer'
      if (count > args.argc - i - 1) return "ERR number of IDs doesn't match numids"
      request.from = i + 1
      i += Number(count)
      request.to = i + 1
    } else if (args.is(i, 'RETRYCOUNT') && more) {
      const count = args.int64(++i)
      if (count === null) return errors.notInteger
      if (count < 0n) return 'ERR Invalid RETRYCOUNT value, must be >= 0'
      request.deliveries = () => count
    } else if (args.is(i, 'FORCE')) request.force = true
    else if (args.is(i, 'EXACT') && isFromLog(ctx)) request.exact = true
    else return `ERR Unrecognized XNACK option '${inError(args, i)}'`
  }
  return request.from === 0 ? 'ERR syntax error, expected IDS keyword' : request
}

/** Releases entries of the open group, and returns those for which that was possible. */
function release({ values: { streams } }: ServerContext, ids: readonly StreamId[], request: Request): Run[] {
  const runs: Run[] = []
  for (const id of ids) {
    const ref = streams.pending.get(id)
    if (ref === 0 && !(request.force && (request.exact || streams.cursor.find(id)))) continue
    const deliveries = request.deliveries(ref === 0 ? 0n : streams.deliveries(ref))
    if (ref === 0) streams.releaseNew(id, deliveries)
    else streams.release(ref, deliveries)
    const last = runs.at(-1)
    if (last?.deliveries === deliveries && last.ids.length < NACK_IDS_MAX) last.ids.push(id)
    else runs.push({ ids: [id], deliveries })
  }
  return runs
}

function log(ctx: ServerContext, args: Args, { ids, deliveries }: Run): void {
  const which = ['IDS', String(ids.length), ...ids.map(String)]
  const how = ['RETRYCOUNT', String(deliveries), 'FORCE', 'EXACT']
  logOptional(ctx, ['XNACK', args.view(1), args.view(2), 'FAIL', ...which, ...how], OPTIONAL_NACK)
}
