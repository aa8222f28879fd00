/** The arguments of XREAD and XREADGROUP, checked in Redis's order. */
import { type FoundKeys, keyBit } from '../../../shared/command/found-keys.ts'
import { readTimeoutMs } from '../../../shared/command/timeout.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { NodeContext } from '../../subsystems.ts'
import type { ReadRequest } from '../../values/stream/read-options.ts'
import type { StreamId } from '../../values/stream/stream-id.ts'

const request: ReadRequest = {
  timeoutMs: -1,
  most: Number.POSITIVE_INFINITY,
  maxCount: Number.POSITIVE_INFINITY,
  maxSize: Number.POSITIVE_INFINITY,
  keyAt: 0,
  keyCount: 0,
  groupAt: 0,
  noAck: false,
  claimIdle: -1,
}

/** Parses the request; the result is valid until the next call; null after an error reply. */
export function readRequest(ctx: ServerContext, args: Args, isGroup: boolean): ReadRequest | null {
  const { reply } = ctx
  const name = isGroup ? 'xreadgroup' : 'xread'
  request.timeoutMs = -1
  request.most = request.maxCount = request.maxSize = Number.POSITIVE_INFINITY
  request.keyAt = 0
  request.keyCount = 0
  request.groupAt = 0
  request.noAck = false
  request.claimIdle = -1
  for (let i = 1; i < args.argc && request.keyAt === 0; i++) {
    const more = args.argc - i - 1
    if (args.is(i, 'BLOCK') && more > 0) {
      // A script does not wait, as in Valkey 8; Redis 7.0 refuses the option there.
      request.timeoutMs = readTimeoutMs(ctx, args, ++i)
      if (request.timeoutMs < 0) return null
    } else if (args.is(i, 'COUNT') && more > 0) {
      const count = args.int64(++i)
      if (count === null) return fail(ctx, errors.notInteger)
      request.most = count <= 0n ? Number.POSITIVE_INFINITY : Number(count)
    } else if (args.is(i, 'STREAMS') && more > 0) {
      if (more % 2 !== 0) {
        const last = isGroup ? '>' : '$'
        const rule = `for each stream key an ID or '${last}' must be specified.`
        return fail(ctx, `ERR Unbalanced '${name}' list of streams: ${rule}`)
      }
      request.keyAt = i + 1
      request.keyCount = more / 2
    } else if (args.is(i, 'GROUP') && more >= 2) {
      if (!isGroup) return fail(ctx, onlyGroups('GROUP'))
      request.groupAt = i + 1
      i += 2
    } else if (args.is(i, 'CLAIM') && more > 0) {
      if (!isGroup) return fail(ctx, onlyGroups('CLAIM'))
      const idle = args.int64(++i)
      if (idle === null) return fail(ctx, 'ERR min-idle-time is not an integer or out of range')
      if (idle < 0n) return fail(ctx, 'ERR min-idle-time must be a positive integer')
      request.claimIdle = Number(idle)
    } else if (args.is(i, 'NOACK')) {
      if (!isGroup) return fail(ctx, onlyGroups('NOACK'))
      request.noAck = true
    } else if ((args.is(i, 'MAXCOUNT') || args.is(i, 'MAXSIZE')) && more > 0) {
      const limit = args.long(i + 1)
      if (Number.isNaN(limit)) return fail(ctx, errors.notInteger)
      if (limit <= 0) return fail(ctx, `ERR ${args.keyword(i)} must be a positive integer`)
      request[args.is(i++, 'MAXSIZE') ? 'maxSize' : 'maxCount'] = limit
    } else return fail(ctx, errors.syntax)
  }
  if (request.keyAt === 0) return fail(ctx, errors.syntax)
  if (request.most > request.maxCount && request.most !== Number.POSITIVE_INFINITY)
    return fail(ctx, 'ERR MAXCOUNT must be greater than or equal to COUNT')
  if (!isGroup || request.groupAt > 0) return request
  reply.error('ERR Missing GROUP option for XREADGROUP')
  return null
}

/** With MAXCOUNT or MAXSIZE, the COUNT of each stream (`read-limits.ts`); otherwise null. */
export function limitedCounts(
  ctx: NodeContext,
  args: Args,
  request: ReadRequest,
  ids: readonly (StreamId | null)[],
): number[] | null {
  if (Math.min(request.maxCount, request.maxSize) === Number.POSITIVE_INFINITY) return null
  return ctx.node.lazyCode.readLimits().countsWithin(ctx, args, request, ids)
}

/** The keys of XREADGROUP. Its key spec takes a group or a consumer named STREAMS for the option. */
export function groupReadKeys(args: Args, found: FoundKeys): boolean {
  let i = 1
  while (i < args.argc && !args.is(i, 'STREAMS')) i += args.is(i, 'GROUP') ? 3 : 1
  const more = args.argc - i - 1
  if (more <= 0 || more % 2 !== 0) return false
  for (let k = 1; k <= more / 2; k++) found.add(i + k, keyBit.RO | keyBit.access)
  return true
}

function onlyGroups(option: string): string {
  return `ERR The ${option} option is only supported by XREADGROUP. You called XREAD instead.`
}

function fail({ reply }: ServerContext, error: string): null {
  reply.error(error)
  return null
}
