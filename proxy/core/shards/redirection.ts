/**
 * CLIENT TRACKING with REDIRECT. The receiver may be at another proxy, so each shard passes the messages from
 * one leg to the other. A shard that has a leg of the receiver tells its proxy, which opens the other legs.
 */
import { Args, keywordOf } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { type Call, isErrorReply } from './call.ts'
import { type Conversation, type Errand, textOf, wordsOf } from './errand.ts'
import { SIDE_IDS } from './legs.ts'
import type { ClusterShard } from './slot-map.ts'

/** With the pauses between them, these take about five seconds. */
const TRIES_MAX = 80
const NO_RECEIVER = `-${errors.noRedirectTarget}\r\n`

/** Returns the request with the ID of the receiver's main legs, or null if it has no REDIRECT. */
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

/** Sends it to every shard. If none takes it, replies with the reason and returns false. */
export function* redirect(talk: Conversation, request: Args): Errand<boolean> {
  const { legs, output, shards } = talk
  const asked = new Map<ClusterShard, Call>()
  // A shard looks for the receiver before it refuses this, so the error tells whether that has left.
  const probe = Args.ofList(wordsOf(request).with(2, '?'))
  const hasTaken = (call?: Call): boolean => call?.isAnswered === true && !isErrorReply(call.reply)
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const due = shards.map.owners.filter(shard => !hasTaken(asked.get(shard)))
    if (due.length === 0) return true
    for (const shard of due) asked.set(shard, legs.send(legs.at(shard), request))
    const taker = shards.map.owners.find(shard => hasTaken(asked.get(shard)))
    const probed = taker && legs.send(legs.at(taker), probe)
    if (tries > 0) talk.rest(tries)
    yield
    if (probed?.isAnswered && textOf(probed.reply) === NO_RECEIVER) break
    const calls = [...asked.values()]
    if (calls.some(hasTaken) && !request.is(2, 'ON')) return true
    if (calls.some(hasTaken) || shards.map.owners.some(shard => !asked.get(shard)?.isAnswered)) continue
    const refusals = calls.filter(({ isAnswered }) => isAnswered).map(({ reply }) => textOf(reply))
    output.reply(refusals.find(each => each !== NO_RECEIVER) ?? NO_RECEIVER)
    return false
  }
  talk.close({
    reason: 'state',
    trouble: 'the receiver of CLIENT TRACKING REDIRECT has not reached every shard',
  })
  return false
}
