/** KEYS: returns all keys that match, in two passes, so that only their references are collected. */

import { visibleKeys } from '../../../shared/acl/reach.ts'
import { globAll } from '../../../shared/bytes/glob.ts'
import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { keyMatches } from '../../keyspace/table/record-key.ts'
import { hasPassed } from '../../values/has-passed.ts'
import { Places } from './places.ts'

export const keys = command<ServerContext>({
  name: 'KEYS',
  group: 'generic',
  since: '1.0.0',
  arity: 2,
  summary: 'Lists every key whose name fits a glob pattern, in one go. See also SCAN.',
  complexity: 'O(N) for a database of N keys.',
  syntax: 'pattern',
  flags: ['readonly'],
  route: 'slots:concat',
  categories: ['@keyspace', '@dangerous'],
  tips: ['request_policy:all_shards', 'nondeterministic_output_order'],
  run(ctx, args) {
    const { db } = ctx
    const { records } = db
    const { arena, state } = ctx.server.keyspace
    const found = new Places()
    const { buf } = args
    const off = args.off[1]!
    const len = args.len[1]!
    const all = globAll(buf, off, len)
    const visit = (ref: number): void => {
      if (!all && !keyMatches(arena, ref, buf, off, len)) return
      const expireAt = records.expiry(ref)
      if (expireAt >= 0 && hasPassed(expireAt, ctx.now) && !state.seesExpired) return
      if (!db.table.isHidden(ref)) found.add(ref)
    }
    readOwnSlots(ctx, () => db.table.each(visit))
    replyKeys(ctx, found)
  },
})

/** See `Router.readOwnSlots`. */
export function readOwnSlots({ client, server }: ServerContext, read: () => void): void {
  if (server.router === null) read()
  else server.router.readOwnSlots(client, read)
}

/** Tests whether the client may learn the name of a record. Null for all. */
export function visibleRecords(ctx: ServerContext): ((ref: number) => boolean) | null {
  const isVisible = visibleKeys(ctx)
  const { records } = ctx.db
  if (isVisible === null) return null
  return ref => {
    records.load(ref)
    return isVisible(records.bytes.subarray(records.keyAt, records.keyAt + records.keyLength))
  }
}

/** Leaves out the keys of other users. */
export function replyKeys(ctx: ServerContext, found: Places): void {
  const { db, reply, server } = ctx
  const { records } = db
  const { arena } = server.keyspace
  const isVisible = visibleRecords(ctx)
  if (isVisible !== null) found.keep(isVisible)
  reply.array(found.count)
  for (let i = 0; i < found.count; i++) {
    records.load(found.fetch(arena, i))
    reply.bulk(records.bytes, records.keyAt, records.keyLength)
  }
}
