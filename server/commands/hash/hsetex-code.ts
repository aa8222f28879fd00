/** HSETEX: sets fields together with their expiry. NX and XX, which are about the key, are Valkey's. */
import type { Args } from '../../../shared/resp/args.ts'
import { errors, wrongArity } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { DELETED, expireField } from './expire-fields.ts'
import { FieldExpiry } from './field-expiry.ts'
import { type Fields, type FieldsForm, REFUSED, readFieldOptions } from './field-options.ts'
import { findField, tellExpired } from './find-field.ts'
import { logSetFields } from './log-set-fields.ts'
import { dropEmpty, openToWrite, retime } from './open-hash.ts'
import { prepareFor, setField } from './set-fields.ts'
import { tellPairs } from './tell-fields.ts'

const FORM: FieldsForm = {
  step: 2,
  least: 1,
  tooFew: wrongArity('hsetex'),
  badCount: 'ERR invalid number of fields',
}

type Options = {
  /** Whether the key must exist (XX) or be missing (NX); null: either. */
  keyExists: boolean | null
  condition: 'FNX' | 'FXX' | null
  keepTtl: boolean
  time: number
  fields: Fields
}

export function runHsetex(ctx: ServerContext, args: Args): void {
  const options = readOptions(ctx, args)
  if (options === null || !openToWrite(ctx, args)) return
  const exists = ctx.values.hashes.length() > 0
  if (options.keyExists === !exists) return ctx.reply.integer(0)
  const expired: Uint8Array[] = []
  const holds = conditionHolds(ctx, args, options, expired)
  tellExpired(ctx, args, expired)
  if (!holds) {
    dropEmpty(ctx, args)
    return ctx.reply.integer(0)
  }
  // The fields were already set without an expiry: set them once more, with it.
  const { fields, time } = options
  prepareFor(ctx, args, fields.first, fields.end)
  const deleted = setAll(ctx, args, options)
  ctx.changed(args, 1, 'h', 'hset')
  tellPairs(ctx, args, 'hset', fields.first, fields.end)
  ctx.dirty += ((fields.end - fields.first) >>> 1) - 1
  if (time >= 0) {
    const event = deleted.length > 0 ? 'hdel' : 'hexpire'
    ctx.event(args, 1, 'h', event)
    tellPairs(ctx, args, event, fields.first, fields.end)
    retime(ctx)
  }
  if (deleted.length > 0) ctx.logAs('HDEL')?.arg(args, 1).words(deleted)
  else if (ctx.server.replicationLog.active) logSetFields(ctx, args.view(1), views(args, fields))
  dropEmpty(ctx, args)
  ctx.reply.integer(1)
}

/** The options, or null after an error. */
function readOptions(ctx: ServerContext, args: Args): Options | null {
  const expiry = new FieldExpiry('hsetex', 'KEEPTTL')
  let condition: Options['condition'] = null
  let keyExists: boolean | null = null
  const fields = readFieldOptions(ctx, args, 2, FORM, i => {
    if (args.is(i, 'NX') || args.is(i, 'XX')) {
      if (keyExists === args.is(i, 'NX')) {
        ctx.reply.error(errors.syntax)
        return REFUSED
      }
      keyExists = args.is(i, 'XX')
      return i
    }
    if (!args.is(i, 'FXX') && !args.is(i, 'FNX')) return expiry.take(ctx, args, i)
    if (condition !== null) {
      ctx.reply.error('ERR Only one of FXX or FNX arguments can be specified')
      return REFUSED
    }
    condition = args.is(i, 'FXX') ? 'FXX' : 'FNX'
    return i
  })
  return fields === null ? null : { keyExists, condition, keepTtl: expiry.word, time: expiry.at, fields }
}

function conditionHolds(
  ctx: ServerContext,
  args: Args,
  { condition, fields }: Options,
  expired: Uint8Array[],
): boolean {
  if (condition === null) return true
  for (let i = fields.first; i < fields.end; i += 2) {
    if (findField(ctx, args, i, expired) !== (condition === 'FXX')) return false
  }
  return true
}

/** Sets every field with its expiry; returns those that were deleted again because that time has passed. */
function setAll(ctx: ServerContext, args: Args, { fields, keepTtl, time }: Options): Uint8Array[] {
  const deleted: Uint8Array[] = []
  const { hashes } = ctx.values
  for (let i = fields.first; i < fields.end; i += 2) {
    // As in Redis, KEEPTTL keeps a time that has passed, too: the field remains invisible.
    setField(ctx, args, i, keepTtl || time >= 0)
    if (time < 0) continue
    hashes.find(args.buf, args.off[i]!, args.len[i]!)
    if (expireField(ctx, args, i, time, null) === DELETED) deleted.push(args.view(i))
  }
  return deleted
}

/** Views of the fields and values among the arguments. */
function views(args: Args, { first, end }: Fields): Uint8Array[] {
  const all: Uint8Array[] = []
  for (let i = first; i < end; i++) all.push(args.view(i))
  return all
}
