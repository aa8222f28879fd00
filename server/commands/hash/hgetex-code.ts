/** HGETEX: logged as the HPEXPIREAT, HPERSIST or HDEL that has the same effect. */

import type { Args } from '../../../shared/resp/args.ts'
import { wrongArity } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { isPastAlready } from '../past-already.ts'
import { expireField } from './expire-fields.ts'
import { FieldExpiry } from './field-expiry.ts'
import { type Fields, type FieldsForm, readFieldOptions } from './field-options.ts'
import { findField, tellExpired } from './find-field.ts'
import { dropEmpty, openToWrite, retime } from './open-hash.ts'
import { tellFields } from './tell-fields.ts'

export function runHgetex(ctx: ServerContext, args: Args): void {
  if (!openToWrite(ctx, args)) return
  const expiry = new FieldExpiry('hgetex', 'PERSIST')
  const fields = readFieldOptions(ctx, args, 2, FORM, i => expiry.take(ctx, args, i))
  if (fields === null) return
  const { at, word: persist } = expiry
  const changed = replyAndChange(ctx, args, fields, at >= 0 ? at : persist ? PERSIST : LEAVE)
  if (changed.length === 0) return dropEmpty(ctx, args)
  const deleted = at >= 0 && isPastAlready(ctx, at)
  const event = deleted ? 'hdel' : persist ? 'hpersist' : 'hexpire'
  ctx.changed(args, 1, 'h', event)
  tellFields(ctx, args, event, changed)
  ctx.dirty += changed.length - 1
  retime(ctx)
  dropEmpty(ctx, args)
  if (deleted) {
    ctx.logAs('HDEL')?.arg(args, 1).words(changed)
    return
  }
  const log = ctx.logAs(persist ? 'HPERSIST' : 'HPEXPIREAT')?.arg(args, 1)
  if (!persist) log?.number(at)
  const count = fields.end - fields.first
  log?.text('FIELDS').number(count).args(args, fields.first, fields.end)
}

const FORM: FieldsForm = {
  step: 1,
  least: 1,
  tooFew: wrongArity('hgetex'),
  badCount: 'ERR invalid number of fields',
}

/** These stand in the place of a time. */
const LEAVE = -1
const PERSIST = -2

/** Replies with the fields and changes the expiry of each as `at` says. Returns the fields that changed. */
function replyAndChange(ctx: ServerContext, args: Args, { first, end }: Fields, at: number): Uint8Array[] {
  const { reply } = ctx
  const { hashes } = ctx.values
  const { value } = hashes
  const changed: Uint8Array[] = []
  const expired: Uint8Array[] = []
  reply.array(end - first)
  for (let i = first; i < end; i++) {
    if (!findField(ctx, args, i, expired)) {
      reply.null()
      continue
    }
    reply.bulk(value.bytes, value.off, value.len)
    if (at === LEAVE || (at === PERSIST && hashes.expiry === 0)) continue
    if (at === PERSIST) hashes.setExpiry(0)
    else expireField(ctx, args, i, at, null)
    changed.push(args.view(i))
  }
  tellExpired(ctx, args, expired)
  return changed
}
