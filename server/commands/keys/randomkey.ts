import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { hasPassed } from '../../values/has-passed.ts'

export const randomkey = command<ServerContext>({
  name: 'RANDOMKEY',
  group: 'generic',
  since: '1.0.0',
  arity: 1,
  summary: 'Picks one key of this database by chance.',
  complexity: 'O(1), plus the expired keys that it comes across.',
  flags: ['readonly'],
  route: 'slots:random',
  categories: ['@keyspace'],
  tips: ['request_policy:all_shards', 'response_policy:special', 'nondeterministic_output'],
  run(ctx) {
    const ref = randomKey(ctx)
    const { records } = ctx.db
    if (ref === 0) return ctx.reply.null()
    records.load(ref)
    ctx.reply.bulk(records.bytes, records.keyAt, records.keyLength)
  },
})

/** How many expired keys are skipped before one is returned: a replica may not delete them. */
const TRIES = 100

function randomKey(ctx: ServerContext): number {
  const { db, random, server } = ctx
  const { state } = server.keyspace
  for (let tries = 1; ; tries++) {
    const ref = db.table.sample(random.below(2 ** 32), random.below(2 ** 32))
    if (ref === 0) return 0
    const expireAt = db.records.expiry(ref)
    if (expireAt < 0 || !hasPassed(expireAt, state.now) || state.seesExpired) return ref
    if (state.deletesExpired) db.dropExpired(ref)
    else if (tries >= TRIES) return ref
  }
}
