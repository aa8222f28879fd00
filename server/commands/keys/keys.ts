/** KEYS: returns all keys that match, in two passes, so that only their references are collected. */

import { globAll, matchGlob } from '../../../shared/bytes/glob.ts'
import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { hasPassed } from '../../values/has-passed.ts'

export const keys = command<ServerContext>({
  name: 'KEYS',
  group: 'generic',
  since: '1.0.0',
  arity: 2,
  summary: 'Lists every key whose name fits a glob pattern, in one go. See also SCAN.',
  complexity: 'O(N) for a database of N keys.',
  syntax: 'pattern',
  flags: ['readonly'],
  categories: ['@keyspace', '@dangerous'],
  tips: ['request_policy:all_shards', 'nondeterministic_output_order'],
  run(ctx, args) {
    const { db, reply } = ctx
    const { records } = db
    const found = new References()
    const { buf } = args
    const off = args.off[1]!
    const len = args.len[1]!
    const all = globAll(buf, off, len)
    db.table.each(ref => {
      if (db.table.isHidden(ref)) return
      records.load(ref)
      const { expireAt, bytes, keyAt, keyLength } = records
      if (expireAt >= 0 && hasPassed(expireAt, ctx.now) && !ctx.server.keyspace.state.seesExpired) return
      if (all || matchGlob(buf, off, len, bytes, keyAt, keyLength, false)) found.add(ref)
    })
    reply.array(found.count)
    for (let i = 0; i < found.count; i++) {
      records.load(found.refs[i]!)
      reply.bulk(records.bytes, records.keyAt, records.keyLength)
    }
  },
})

/** References of the keys found, four bytes each: the reply begins with their number. */
class References {
  refs = new Int32Array(64)
  count = 0

  add(ref: number): void {
    if (this.count === this.refs.length) {
      const grown = new Int32Array(this.count * 2)
      grown.set(this.refs)
      this.refs = grown
    }
    this.refs[this.count++] = ref
  }
}
