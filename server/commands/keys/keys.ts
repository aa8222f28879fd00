/** KEYS: returns all keys that match, in two passes, so that only their references are collected. */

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
    db.table.each(ref => {
      if (!all && !keyMatches(arena, ref, buf, off, len)) return
      const expireAt = records.expiry(ref)
      if (expireAt >= 0 && hasPassed(expireAt, ctx.now) && !state.seesExpired) return
      if (!db.table.isHidden(ref)) found.add(ref)
    })
    replyKeys(ctx, found)
  },
})

export function replyKeys({ db: { records }, reply, server }: ServerContext, found: Places): void {
  const { arena } = server.keyspace
  reply.array(found.count)
  for (let i = 0; i < found.count; i++) {
    records.load(found.fetch(arena, i))
    reply.bulk(records.bytes, records.keyAt, records.keyLength)
  }
}
