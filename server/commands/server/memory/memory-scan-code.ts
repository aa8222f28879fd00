/**
 * MEMORY SCAN, which Redis lacks: a step of SCAN that answers with sums, so that finding what fills the
 * memory takes neither a request for each key nor any state here. It touches and expires no key.
 */

import { EVERY_DATABASE } from '../../../../shared/acl/database-rules.ts'
import { slotOfKey } from '../../../../shared/bytes/key-slot.ts'
import { latin1 } from '../../../../shared/bytes/text.ts'
import { clientState } from '../../../../shared/client/client.ts'
import type { Args } from '../../../../shared/resp/args.ts'
import { errors } from '../../../../shared/resp/errors.ts'
import type { ReplyWriter } from '../../../../shared/resp/reply-writer.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { BigKeys } from '../../../info/big-keys.ts'
import type { Records } from '../../../keyspace/records.ts'
import { Places } from '../../keys/places.ts'
import { gatherScan, readCursor } from '../../keys/scan-cursor.ts'

const STEP_KEYS = 250
const BIGGEST = 10
const PREFIXES = 100
const PREFIX_BYTES = 64
const COLON = 0x3a

type Prefix = [prefix: string, keys: number, bytes: number]

export function runMemoryScan(ctx: ServerContext, args: Args): void {
  const { client, reply, server } = ctx
  const { arena, databases, records, state } = server.keyspace
  const user = client.has(clientState.limited) ? server.host.users.get(client.user) : undefined
  if (user?.readsAllKeys(client.lastCommand!, args, EVERY_DATABASE) === false)
    return reply.error('NOPERM MEMORY SCAN needs read access to all keys')
  const db = databases[args.integer(2)]
  if (db === undefined) return reply.error(errors.dbIndex)
  const cursor = readCursor(ctx, args, 3)
  if (cursor < 0) return
  // To begin again would count keys twice.
  if (cursor > 0 && state.cursors.positionOf(cursor) === 0) return reply.error(errors.invalidCursor)
  const refs = new Places()
  const next = gatherScan(
    ctx,
    cursor,
    STEP_KEYS,
    refs,
    (at, emit) => db.table.scan(at, emit),
    state.bySlot && db.index === 0,
  )
  const biggest = new BigKeys(server, BIGGEST)
  const prefixes = new Map<string, Prefix>()
  const slots = new Map<number, number>()
  let total = 0
  for (let i = 0; i < refs.count; i++) {
    const ref = refs.fetch(arena, i)
    const bytes = biggest.measure(db.index, ref)
    records.load(ref)
    const sums = prefixes.getOrInsertComputed(prefixOf(records), noKeys)
    sums[1]++
    sums[2] += bytes
    total += bytes
    if (!server.inCluster) continue
    const slot = slotOfKey(db.index, records.bytes, records.keyAt, records.keyLength)
    slots.set(slot, (slots.get(slot) ?? 0) + bytes)
  }
  const keys = biggest.found.map(({ key, type, bytes }) => [key, type, bytes])
  const sums = [...prefixes.values()].sort((a, b) => b[2] - a[2]).slice(0, PREFIXES)
  write(reply, [String(next), refs.count, total, keys, sums, ...(server.inCluster ? [[...slots]] : [])])
}

const noKeys = (prefix: string): Prefix => [prefix, 0, 0]

/** Of the loaded record: its key up to the first colon, or ''. */
function prefixOf({ bytes, keyAt, keyLength }: Records): string {
  const end = Math.min(keyLength, PREFIX_BYTES)
  for (let i = 0; i < end; i++) if (bytes[keyAt + i] === COLON) return latin1(bytes, keyAt, i + 1)
  return ''
}

type Nested = string | number | Nested[]

function write(reply: ReplyWriter, value: Nested): void {
  if (typeof value === 'string') reply.bulkText(value)
  else if (typeof value === 'number') reply.integer(value)
  else {
    reply.array(value.length)
    for (const each of value) write(reply, each)
  }
}
