/** Requests that change a client's connection. One shard judges them, and the client's other legs follow. */
import type { CommandEntry } from '../../../shared/command/entry.ts'
import { Args } from '../../../shared/resp/args.ts'
import { type Notable, silencesReplies } from '../notable.ts'
import { isErrorReply } from './call.ts'
import { ask, type Conversation, type Errand, PING, repeatAt, wordsOf } from './errand.ts'
import { redirect, redirectionIn } from './redirection.ts'
import { ANY_SLOT } from './routes.ts'

const TRACKING_OFF = Args.of('CLIENT', 'TRACKING', 'OFF')
const REPLY_ON = Args.of('CLIENT', 'REPLY', 'ON')

export function settingOf(args: Args): Notable {
  return { number: -1, kind: 'setting', name: args.keyword(0), words: wordsOf(args), at: 0 }
}

export function* changeSetting(talk: Conversation, entry: CommandEntry, args: Args): Errand {
  const { name } = entry
  const { legs, output, state } = talk
  const setting = settingOf(args)
  const isTracking = name === 'client|tracking'
  if (name === 'client|reply') return yield* switchReplies(talk, args)
  const redirection = isTracking ? redirectionIn(args) : null
  if (redirection !== null) {
    if (!(yield* redirect(talk, redirection))) return
    if (args.is(2, 'OFF')) return yield* changeSetting(talk, entry, TRACKING_OFF)
    state.apply(setting)
    return output.reply('+OK\r\n')
  }
  const { leg, reply } = yield* ask(talk, args, ANY_SLOT)
  if (isErrorReply(reply)) return output.reply(reply)
  if (name === 'client|caching') {
    // The next request may go elsewhere, so this one uses it up.
    legs.send(leg, PING)
    yield
    talk.caching = args
    return output.reply(reply)
  }
  if (isTracking && args.is(2, 'ON')) yield* openEverywhere(talk)
  state.apply(setting)
  const others = (isTracking ? [...legs.main.values()] : legs.all()).filter(each => each !== leg)
  const live = others.filter(({ isReady }) => isReady)
  for (const each of others) if (!live.includes(each)) each.session.adopt(setting)
  if (!(yield* repeatAt(talk, live, args, setting))) return
  if (name === 'hello' && !state.isResp3) output.releasePushes()
  output.reply(reply)
}

/** The shards go on replying, or their sessions could not count requests. One judges the client's right. */
function* switchReplies(talk: Conversation, args: Args): Errand {
  const { output } = talk
  const { reply } = yield* ask(talk, silencesReplies(args) ? REPLY_ON : args, ANY_SLOT)
  if (isErrorReply(reply)) output.reply(reply)
  else if (silencesReplies(args))
    output.muted = Math.max(output.muted, args.is(2, 'OFF') ? Number.POSITIVE_INFINITY : 1)
  else {
    output.muted = 0
    output.reply(reply)
  }
}

/** A leg that is opened with tracking has to invalidate all, and with BCAST every shard has to track. */
function* openEverywhere({ legs, shards }: Conversation): Errand {
  for (const shard of shards.map.owners) {
    const leg = legs.at(shard)
    if (shard.isWell && !leg.isLive) legs.send(leg, PING)
  }
  yield
}
