/**
 * CLIENT TRACKING with REDIRECT. The connection that receives the invalidations may be at another proxy, so
 * the shards deliver them, each from the tracking client's leg to the receiver's leg. At first only some
 * shards have a leg of the receiver. One of them notifies the receiver's proxy, which opens legs at all
 * shards, and we retry until every shard knows the receiver's ID.
 */
import { Args, keywordOf } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { SIDE_IDS } from '../../../shared/resp/proxy-shards.ts'
import { type Call, isErrorReply } from './call.ts'
import type { ClusterShard } from './slot-map.ts'
import { type ClientContext, type Task, textOf, wordsOf } from './task.ts'

/** With the pauses between them, this many attempts take about five seconds. */
const TRIES_MAX = 80
const NO_RECEIVER = `-${errors.noRedirectTarget}\r\n`

/**
 * Returns null without REDIRECT. Otherwise it returns the request, with a side leg's ID replaced by the main
 * one.
 */
export function redirectionIn(args: Args): Args | null {
  const words = wordsOf(args)
  for (let i = 3; i + 1 < words.length; i++) {
    const word = keywordOf(words[i]!)
    if (word === 'PREFIX') i++
    if (word !== 'REDIRECT') continue
    const id = Number(args.int64(i + 1))
    return id < SIDE_IDS ? args : Args.ofList(words.with(i + 1, String(id - SIDE_IDS)))
  }
  return null
}

/**
 * Sends the request to every shard until all accept it. If none does, it replies with the error and returns
 * false.
 */
export function* redirect(ctx: ClientContext, request: Args): Task<boolean> {
  const { legs, output, shards } = ctx
  const asked = new Map<ClusterShard, Call>()
  // The probe has a syntax error and changes nothing, but a shard looks the receiver up before it notices.
  // Sent to a shard that knew the receiver, its error tells whether the receiver has disconnected since.
  const probe = Args.ofList(wordsOf(request).with(2, '?'))
  const hasTaken = (call?: Call): boolean => call?.isAnswered === true && !isErrorReply(call.reply)
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const due = shards.map.owners.filter(shard => !hasTaken(asked.get(shard)))
    if (due.length === 0) return true
    for (const shard of due) asked.set(shard, legs.send(legs.at(shard), request))
    const taker = shards.map.owners.find(shard => hasTaken(asked.get(shard)))
    const probed = taker && legs.send(legs.at(taker), probe)
    if (tries > 0) ctx.backOff(tries)
    yield
    if (probed?.isAnswered && textOf(probed.reply) === NO_RECEIVER) break
    const calls = [...asked.values()]
    if (calls.some(hasTaken) && !request.is(2, 'ON')) return true
    if (calls.some(hasTaken) || shards.map.owners.some(shard => !asked.get(shard)?.isAnswered)) continue
    const refusals = calls.filter(({ isAnswered }) => isAnswered).map(({ reply }) => textOf(reply))
    output.reply(refusals.find(each => each !== NO_RECEIVER) ?? NO_RECEIVER)
    return false
  }
  ctx.close({
    reason: 'state',
    trouble: 'the receiver of CLIENT TRACKING REDIRECT has not reached every shard',
  })
  return false
}
