/**
 * Runs HIMPORT. A fieldset is a list of fields that a connection has named. HIMPORT SET makes an ordinary
 * hash of it, and is logged as DEL and HSET; Redis shares the names among such hashes, and logs a RESTORE.
 */
import { NAME_COST } from '../../../shared/client/client.ts'
import { discardFieldset, discardFieldsets, type Fieldset } from '../../../shared/client/fieldsets.ts'
import { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'
import { logBlessing } from '../keys/log-blessing.ts'
import { setFields } from './set-fields.ts'

const FIRST_FIELD = 3
const FIRST_VALUE = 4
/** The most bytes that a hash adds to a field or value. */
const ENTRY_OVERHEAD = 16

export function prepare({ client, reply }: ServerContext, args: Args): void {
  const fields = Array.from({ length: args.argc - FIRST_FIELD }, (_, place) => ({
    name: args.text(FIRST_FIELD + place),
    place,
  }))
  // As in Redis, shorter names come first.
  fields.sort(({ name: a }, { name: b }) => a.length - b.length || (a < b ? -1 : 1))
  if (fields.some(({ name }, i) => name === fields[i + 1]?.name))
    return reply.error('ERR duplicate field name in fieldset')
  const name = args.text(2)
  const fieldset: Fieldset = { fields, bytes: args.extent() + args.argc * NAME_COST }
  discardFieldset(client, name)
  client.fieldsets ??= new Map()
  client.fieldsets.set(name, fieldset)
  client.keep(fieldset.bytes)
  reply.ok()
}

export function discard({ client, reply }: ServerContext, args: Args): void {
  reply.integer(discardFieldset(client, args.text(2)) ? 1 : 0)
}

export function discardAll({ client, reply }: ServerContext): void {
  reply.integer(discardFieldsets(client))
}

export function importHash(ctx: ServerContext, args: Args): void {
  const { client, db, reply } = ctx
  const old = ctx.write(args, 2, type.hash)
  if (old === -1) return
  const fields = client.fieldsets?.get(args.text(3))?.fields
  if (fields === undefined) return reply.error('ERR no such fieldset')
  if (fields.length !== args.argc - FIRST_VALUE)
    return reply.error('ERR value count does not match fieldset field count')
  const words: (string | Uint8Array)[] = ['HSET', args.view(2)]
  for (const { name, place } of fields) words.push(name, args.view(FIRST_VALUE + place))
  const request = Args.ofList(words)
  ctx.server.keyspace.arena.demand(request.extent() + ENTRY_OVERHEAD * request.argc)
  const isBlessed = old !== 0 && db.records.isBlessed
  if (old !== 0) {
    ctx.overwrites(db, args, 2, type.hash, type.hash)
    db.remove()
    ctx.logAs('DEL')?.arg(args, 2)
  }
  const fill = (): number => setFields(ctx, request, 'himport|set')
  if (old === 0) fill()
  else ctx.events.recreating(fill)
  ctx.logAs()?.args(request)
  if (isBlessed) db.bless(true)
  logBlessing(ctx, args, 2)
  reply.ok()
}
