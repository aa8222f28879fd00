/**
 * A client's subscriptions. Publishers and subscribers meet at the shard of slot 0, which keeps messages in
 * order and counts them as one server does. What may be a keyspace notification is also subscribed to at the
 * other shards, by *mirrors*: legs that get no published message. A shard channel belongs to its slot.
 */
import { slotOfName } from '../../../shared/bytes/key-slot.ts'
import type { CommandEntry } from '../../../shared/command/entry.ts'
import { mayBeNotified } from '../../../shared/pubsub/notified.ts'
import { Args } from '../../../shared/resp/args.ts'
import { crossSlotError } from '../../../shared/resp/proxy-shards.ts'
import { INVALIDATIONS } from '../../../shared/tracking/messages.ts'
import { isErrorReply, THIS_SHARD } from './call.ts'
import { ask, type Conversation, type Errand, PING, refuse, repeatAt, textOf, wordsOf } from './errand.ts'
import type { Leg } from './leg.ts'
import { ANY_SLOT } from './routes.ts'
import type { ClusterShard } from './slot-map.ts'

export class Subscriptions {
  /** The leg with its channels and patterns, if it has any. */
  private home: Leg | null = null
  private readonly mirrors = new Set<Leg>()
  /** What these have, each with a 1 before it if it is a pattern, and else a 0. */
  private readonly notified = new Set<string>()
  private readonly shardChannels = new Map<string, Leg>()
  private readonly talk: Conversation

  constructor(talk: Conversation) {
    this.talk = talk
  }

  /** Any that has a subscription, or null. */
  get leg(): Leg | null {
    const { home, shardChannels } = this
    return home ?? (shardChannels.size === 0 ? null : shardChannels.values().next().value!)
  }

  /** Why messages may be missed with the present map, or null. */
  get gap(): string | null {
    const { legs, shards } = this.talk
    const { home, mirrors } = this
    if (home !== null && home.shard !== (shards.map.owner(0) ?? home.shard)) return 'slot 0 has moved'
    const hears = (shard: ClusterShard): boolean =>
      shard === home?.shard || mirrors.has(legs.mirrors.get(shard)!)
    if (this.notified.size > 0 && !shards.map.owners.every(hears)) return 'a shard has got its first slots'
    const isAstray = ([name, { shard }]: [string, Leg]): boolean =>
      shard !== (shards.map.owner(slotOfName(name)) ?? shard)
    return this.shardChannels.entries().some(isAstray) ? "a shard channel's slot has moved" : null
  }

  clear(): void {
    this.home = null
    this.mirrors.clear()
    this.notified.clear()
    this.shardChannels.clear()
  }

  change({ name }: CommandEntry, args: Args): Errand {
    if (name === 'ssubscribe') return this.joinShardChannels(args)
    return name === 'sunsubscribe' ? this.leaveShardChannels(args) : this.changeAtHome(name, args)
  }

  private *changeAtHome(name: string, args: Args): Errand {
    const { mirrors, notified, talk } = this
    const { legs, output, shards } = talk
    // Another connection can redirect its invalidations only to one that has a main leg.
    if (legs.main.size === 0 && wordsOf(args).includes(INVALIDATIONS)) yield* ask(talk, PING, ANY_SLOT)
    const { leg, reply } = yield* ask(talk, args, 0, () => this.home ?? legs.beside(legs.ownerOf(0)))
    if (isErrorReply(reply)) return output.reply(reply)
    const isPattern = name.startsWith('p')
    const names = wordsOf(args).slice(1)
    const mirrored = names.filter(each => mayBeNotified(each, isPattern))
    const keyOf = (each: string): string => `${Number(isPattern)}${each}`
    const isLeaving = name.includes('un')
    if (!isLeaving) {
      this.home = leg
      for (const each of mirrored) notified.add(keyOf(each))
      for (const shard of mirrored.length > 0 ? shards.map.owners : [])
        if (shard !== leg.shard) mirrors.add(legs.mirror(shard))
    } else {
      for (const each of mirrored) notified.delete(keyOf(each))
      for (const each of names.length === 0 ? notified : [])
        if (each.startsWith(keyOf(''))) notified.delete(each)
    }
    const followers = [...mirrors].filter(each => legs.mirrors.get(each.shard) === each)
    const request = Args.ofList([name, ...mirrored])
    if ((mirrored.length > 0 || names.length === 0) && !(yield* repeatAt(talk, followers, request))) return
    if (notified.size === 0) mirrors.clear()
    // The client expects no message of a channel after its end.
    if (isLeaving) output.release()
    if (textOf(reply).endsWith(':0\r\n')) this.home = null
    output.confirm(reply)
  }

  private *joinShardChannels(args: Args): Errand {
    const { talk } = this
    const { legs, output } = talk
    const names = wordsOf(args).slice(1)
    const slot = slotOfName(names[0]!)
    const other = names.find(each => slotOfName(each) !== slot)
    if (other !== undefined) return yield* refuse(talk, crossSlotError([names[0]!, other]))
    const { leg, reply } = yield* ask(talk, args, slot, () => legs.beside(legs.ownerOf(slot)))
    if (isErrorReply(reply)) return output.reply(reply)
    for (const name of names) this.confirm('ssubscribe', name, this.shardChannels.set(name, leg).size)
  }

  private *leaveShardChannels(args: Args): Errand {
    const { shardChannels, talk } = this
    const names = args.argc > 1 ? wordsOf(args).slice(1) : [...shardChannels.keys()]
    const legs = new Set(names.flatMap(name => shardChannels.get(name) ?? []))
    const [first, ...others] = legs
    const { reply } = yield* ask(
      talk,
      args,
      THIS_SHARD,
      () => first ?? talk.legs.beside(talk.legs.ownerOf(0)),
    )
    if (isErrorReply(reply)) return talk.output.reply(reply)
    if (names.length === 0) return talk.output.confirm(reply)
    if (!(yield* repeatAt(talk, others, args))) return
    talk.output.release()
    for (const name of names) {
      shardChannels.delete(name)
      this.confirm('sunsubscribe', name, shardChannels.size)
    }
  }

  /** Each shard counts only its own channels. */
  private confirm(kind: string, name: string, count: number): void {
    const { output, state } = this.talk
    const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`
    output.confirm(`${state.isResp3 ? '>' : '*'}3\r\n${bulk(kind)}${bulk(name)}:${count}\r\n`)
  }
}
