/** What SETEX and PSETEX share; in both, the time precedes the value. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { EXPIRY_BAD, toExpiry } from './expiry-option.ts'

export function setExpiring(ctx: ServerContext, args: Args, seconds: boolean, name: string): void {
  const expireAt = toExpiry(ctx, args, 2, seconds, true, name)
  if (expireAt === EXPIRY_BAD) return
  ctx.brief = true
  if (ctx.db.write(args, 1) !== 0) ctx.overwritesByString(args, 1)
  ctx.db.set(args.buf, args.off[3]!, args.len[3]!, expireAt)
  ctx.changed(args, 1, '$', 'set')
  ctx.event(args, 1, 'g', 'expire')
  ctx.logAs('SET')?.arg(args, 1).arg(args, 3).text('PXAT').number(expireAt)
  ctx.reply.ok()
}
