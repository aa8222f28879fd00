import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { hasPassed } from '../../values/has-passed.ts'
import { readOwnSlots, visibleRecords } from './keys.ts'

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
  run: ctx => readOwnSlots(ctx, () => replyRandomKey(ctx)),
})

function replyRandomKey(ctx: ServerContext): void {
  const isVisible = visibleRecords(ctx)
  const ref = isVisible === null ? randomKey(ctx) : randomKeyAmong(ctx, isVisible)
  const { records } = ctx.db
  if (ref === null) return ctx.reply.error(TOO_RARE)
  if (ref === 0) return ctx.reply.null()
  records.load(ref)
  ctx.reply.bulk(records.bytes, records.keyAt, records.keyLength)
}

/** How many expired keys are skipped before one is returned: a replica may not delete them. */
const TRIES = 100

/** How many keys are looked at for a confined user. */
const LOOKS = 10_000
const TOO_RARE = "NOPERM RANDOMKEY has found only other users' keys: use SCAN"

/** Null if the database is too large to tell whether the user has a key. */
function randomKeyAmong(ctx: ServerContext, isVisible: (ref: number) => boolean): number | null {
  const { db, random } = ctx
  if (db.table.shown > LOOKS) {
    for (let looks = 0; looks < LOOKS; looks++) {
      const ref = randomKey(ctx)
      if (ref === 0 || isVisible(ref)) return ref
    }
    return null
  }
  const { seesExpired } = ctx.server.keyspace.state
  const own: number[] = []
  db.table.each(ref => {
    const expireAt = db.records.expiry(ref)
    const isGone = expireAt >= 0 && hasPassed(expireAt, ctx.now) && !seesExpired
    if (!isGone && !db.table.isHidden(ref) && isVisible(ref)) own.push(ref)
  })
  return own.length === 0 ? 0 : own[random.below(own.length)]!
}

function randomKey(ctx: ServerContext): number {
  const { db, random, server } = ctx
  const { state } = server.keyspace
  for (let tries = 1; ; tries++) {
    const ref = db.table.sample(random.below(2 ** 32), random.below(2 ** 32))
    if (ref === 0) return 0
    const expireAt = db.records.expiry(ref)
    if (expireAt < 0 || !hasPassed(expireAt, state.now) || state.seesExpired) return ref
    if (db.mayExpire(ref)) db.dropExpired(ref)
    else if (tries >= TRIES) return ref
  }
}
