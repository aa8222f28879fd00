/**
 * Requests that change the state of a connection, such as AUTH, HELLO and CLIENT SETNAME. One shard runs the
 * request first. If it succeeds there, it is repeated on the client's other legs, and later legs inherit it.
 */
import type { CommandEntry } from '../../../shared/command/entry.ts'
import { Args } from '../../../shared/resp/args.ts'
import { type Notable, silencesReplies } from '../notable.ts'
import { isErrorReply } from './call.ts'
import { ANY_SLOT } from './routes.ts'
import { ask, type ClientContext, PING, repeatAt, type Task, wordsOf } from './task.ts'
import { redirect, redirectionIn } from './tracking-redirect.ts'

const TRACKING_OFF = Args.of('CLIENT', 'TRACKING', 'OFF')
const REPLY_ON = Args.of('CLIENT', 'REPLY', 'ON')

export function settingOf(args: Args): Notable {
  return { number: -1, kind: 'setting', name: args.keyword(0), words: wordsOf(args), at: 0 }
}

export function* changeSetting(ctx: ClientContext, entry: CommandEntry, args: Args): Task {
  const { name } = entry
  const { legs, output, state } = ctx
  const setting = settingOf(args)
  const isTracking = name === 'client|tracking'
  if (name === 'client|reply') return yield* switchReplies(ctx, args)
  const redirection = isTracking ? redirectionIn(args) : null
  if (redirection !== null) {
    if (!(yield* redirect(ctx, redirection))) return
    if (args.is(2, 'OFF')) return yield* changeSetting(ctx, entry, TRACKING_OFF)
    state.apply(setting)
    return output.reply('+OK\r\n')
  }
  const { leg, reply } = yield* ask(ctx, args, ANY_SLOT)
  if (isErrorReply(reply)) return output.reply(reply)
  if (name === 'client|caching') {
    // CLIENT CACHING applies to the next request on this leg, but the client's next request may go to another
    // shard. So a PING consumes it here, and it is sent again ahead of that request.
    legs.send(leg, PING)
    yield
    ctx.caching = args
    return output.reply(reply)
  }
  if (isTracking && args.is(2, 'ON')) yield* openEverywhere(ctx)
  state.apply(setting)
  const others = (isTracking ? [...legs.main.values()] : legs.all()).filter(each => each !== leg)
  const live = others.filter(({ isReady }) => isReady)
  for (const each of others) if (!live.includes(each)) each.session.adopt(setting)
  if (!(yield* repeatAt(ctx, live, args, setting))) return
  if (name === 'hello' && !state.isResp3) output.releasePushes()
  output.reply(reply)
}

/**
 * CLIENT REPLY. The proxy suppresses the replies itself, because a session needs them to know which requests
 * have run. One shard gets CLIENT REPLY ON in its place, to check that the user may run the command.
 */
function* switchReplies(ctx: ClientContext, args: Args): Task {
  const { output } = ctx
  const { reply } = yield* ask(ctx, silencesReplies(args) ? REPLY_ON : args, ANY_SLOT)
  if (isErrorReply(reply)) output.reply(reply)
  else if (silencesReplies(args))
    output.muted = Math.max(output.muted, args.is(2, 'OFF') ? Number.POSITIVE_INFINITY : 1)
  else {
    output.muted = 0
    output.reply(reply)
  }
}

/**
 * Opens a leg at every shard before tracking is switched on. With BCAST every shard must track, and a leg
 * that connects with tracking already on makes the client drop its whole cache.
 */
function* openEverywhere({ legs, shards }: ClientContext): Task {
  for (const shard of shards.map.owners) {
    const leg = legs.at(shard)
    if (shard.isHealthy && !leg.isLive) legs.send(leg, PING)
  }
  yield
}
