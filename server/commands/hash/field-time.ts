/** Converts the times of fields from arguments to ms since 1970. */
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'

/** Redis reserves the upper bits. */
const LATEST = 2 ** 46 - 1
const LATEST_SECONDS = Math.floor(LATEST / 1000)

/** The time at argument i, in seconds or ms, relative or absolute; -1 after an error reply. */
export function readFieldTime(
  ctx: ServerContext,
  args: Args,
  i: number,
  seconds: boolean,
  relative: boolean,
  name: string,
): number {
  const value = args.long(i)
  if (Number.isNaN(value)) return refuse(ctx, errors.notInteger)
  if (value < 0) return refuse(ctx, 'ERR invalid expire time, must be >= 0')
  const base = relative ? ctx.now : 0
  if (seconds && value > LATEST_SECONDS) return refuse(ctx, `ERR invalid expire time in '${name}' command`)
  const ms = seconds ? value * 1000 : value
  if (ms > LATEST - base) return refuse(ctx, `ERR invalid expire time in '${name}' command`)
  return ms + base
}

function refuse(ctx: ServerContext, error: string): number {
  ctx.reply.error(error)
  return -1
}
