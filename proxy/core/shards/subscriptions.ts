/**
 * A client's subscriptions. All PUBLISH and SUBSCRIBE requests go to the shard of slot 0, which therefore
 * orders messages and counts receivers as a single server does. Keyspace notifications arise at every shard,
 * so channels and patterns that may match one are also subscribed to at the other shards, on *mirrors*: legs
 * that get notifications but no published messages. A shard channel (SSUBSCRIBE) goes to the shard of its
 * slot.
 */
import { slotOfName } from '../../../shared/bytes/key-slot.ts'
import type { CommandEntry } from '../../../shared/command/entry.ts'
import { mayBeNotified } from '../../../shared/pubsub/notified.ts'
import { Args } from '../../../shared/resp/args.ts'
import { subscriptionKey } from '../../../shared/resp/proxy-shards.ts'
import { INVALIDATIONS } from '../../../shared/tracking/messages.ts'
import type { ClientState } from '../client-state.ts'
import { type Call, isErrorReply, THIS_SHARD } from './call.ts'
import type { Leg } from './leg.ts'
import { bulkOf } from './merge.ts'
import { ANY_SLOT } from './routes.ts'
import type { ClusterShard } from './slot-map.ts'
import { ask, type ClientContext, PING, repeatAt, type Task, textOf, wordsOf } from './task.ts'

const HOME_MOVED = 'slot 0 has moved'

export class Subscriptions {
  /** The leg with its channels and patterns, if it has any. */
  private home: Leg | null = null
  private readonly mirrors = new Set<Leg>()
  /** The mirrors' subscriptions, by `subscriptionKey`. */
  private readonly notified = new Set<string>()
  private readonly shardChannels = new Map<string, Leg>()
  /** The channels and the patterns that the census has of this client. */
  private readonly counted = { channels: new Set<string>(), patterns: new Set<string>() }
  /** The census's version after this client's last change, or 0 once the primaries have that. */
  private censusVersion = 0
  private readonly ctx: ClientContext

  constructor(ctx: ClientContext) {
    this.ctx = ctx
  }

  /** Any leg that has a subscription, or null. */
  get leg(): Leg | null {
    const { home, shardChannels } = this
    return home ?? (shardChannels.size === 0 ? null : shardChannels.values().next().value!)
  }

  /** Why the client may miss messages under the present slot map, or null. Such a client is closed. */
  get gap(): string | null {
    const { legs, shards } = this.ctx
    const { home, mirrors } = this
    if (home !== null && this.isFormerHome(home)) return HOME_MOVED
    const hears = (shard: ClusterShard): boolean =>
      shard === home?.shard || mirrors.has(legs.mirrors.get(shard)!)
    if (this.notified.size > 0 && !shards.map.owners.every(hears)) return 'a shard has got its first slots'
    const hasMoved = ([name, { shard }]: [string, Leg]): boolean =>
      shard !== (shards.map.owner(slotOfName(name)) ?? shard)
    return this.shardChannels.entries().some(hasMoved) ? "a shard channel's slot has moved" : null
  }

  private isFormerHome({ shard }: Leg): boolean {
    return shard !== (this.ctx.shards.map.owner(0) ?? shard)
  }

  /**
   * That leg has confirmed a subscription. If slot 0 has moved meanwhile, `gap` has not seen it, so this
   * closes the client and returns false.
   */
  private settleAt(leg: Leg): boolean {
    this.home = leg
    if (!this.isFormerHome(leg)) return true
    this.ctx.close({ reason: 'missed-messages', trouble: HOME_MOVED })
    return false
  }

  /** Whether a script might not count its subscriptions yet. Its replies and other requests wait for that. */
  get isUncounted(): boolean {
    const { censusVersion, ctx } = this
    if (censusVersion !== 0 && ctx.shards.census.isKnown(censusVersion, ctx)) this.censusVersion = 0
    return this.censusVersion !== 0
  }

  /** Brings the census up to date after a request about these names, or about all if there are none. */
  private count(leg: Leg | null, isPattern: boolean, names: readonly string[]): void {
    const { census } = this.ctx.shards
    const counted = this.counted[isPattern ? 'patterns' : 'channels']
    for (const name of names.length > 0 ? names : counted) {
      const isSubscribed = leg?.session.state.hasSubscription(name, isPattern) === true
      if (isSubscribed === counted.has(name)) continue
      counted[isSubscribed ? 'add' : 'delete'](name)
      census.change(subscriptionKey(name, isPattern), isSubscribed ? 1 : -1)
      this.censusVersion = census.version
    }
    this.countSubscriber()
  }

  private countSubscriber(): void {
    const { counted, ctx, shardChannels } = this
    const total = counted.channels.size + counted.patterns.size + shardChannels.size
    ctx.shards.census.subscribers[total > 0 ? 'add' : 'delete'](this)
  }

  /** Takes over those of a session with another deployment. The shards replay what follows their marks. */
  inherit(former: ClientState, marks: ReadonlyMap<string, string>): void {
    const { legs, shards } = this.ctx
    const join = (leg: Leg, verb: string, names: readonly string[]): Leg => {
      leg.session.inherit(verb, names, marks.get(leg.shard.id) ?? '')
      return leg
    }
    for (const verb of ['SUBSCRIBE', 'PSUBSCRIBE'] as const) {
      const [names, isPattern] = [former.subscribedBy(verb), verb === 'PSUBSCRIBE']
      if (names.length === 0) continue
      const home = (this.home = join(this.homeLeg, verb, names))
      this.count(home, isPattern, names)
      const mirrored = names.filter(each => mayBeNotified(each, isPattern))
      for (const each of mirrored) this.notified.add(subscriptionKey(each, isPattern))
      for (const shard of mirrored.length > 0 ? shards.map.owners : [])
        if (shard !== home.shard) this.mirrors.add(join(legs.mirror(shard), verb, mirrored))
    }
    for (const name of former.subscribedBy('SSUBSCRIBE'))
      this.shardChannels.set(name, join(legs.sideAt(legs.ownerOf(slotOfName(name))), 'SSUBSCRIBE', [name]))
    this.countSubscriber()
  }

  clear(): void {
    this.home = null
    this.mirrors.clear()
    this.notified.clear()
    this.shardChannels.clear()
    for (const isPattern of [false, true]) this.count(null, isPattern, [])
  }

  /**
   * Whether a request changes subscriptions only at the shard of slot 0, and so needs no task. A task would
   * wait for the reply before it. Clients such as Celery subscribe without waiting, and meanwhile cause the
   * message on another connection.
   */
  isPlainChange(entry: CommandEntry | null, args: Args): boolean {
    if (entry?.route !== 'subscription' || /^s(un)?subscribe$/.test(entry.name)) return false
    const isSpecial = (name: string): boolean =>
      name === INVALIDATIONS || mayBeNotified(name, entry.name.startsWith('p'))
    return this.notified.size === 0 && !wordsOf(args).slice(1).some(isSpecial)
  }

  get homeLeg(): Leg {
    const { legs } = this.ctx
    return this.home ?? legs.sideAt(legs.ownerOf(0))
  }

  /** Sends a plain change. */
  send(leg: Leg, args: Args, call: Call): void {
    const [verb, ...names] = wordsOf(args)
    call.onAnswer = () => {
      this.count(leg, /^p/i.test(verb!), names)
      if (leg.session.state.hasChannelsOrPatterns) this.settleAt(leg)
      else this.home = null
    }
    this.ctx.legs.send(leg, args, call)
  }

  change({ name }: CommandEntry, args: Args): Task {
    if (name === 'ssubscribe') return this.joinShardChannels(args)
    return name === 'sunsubscribe' ? this.leaveShardChannels(args) : this.changeAtHome(name, args)
  }

  /** SUBSCRIBE, PSUBSCRIBE and their opposites: first at the shard of slot 0, then on the mirrors. */
  private *changeAtHome(name: string, args: Args): Task {
    const { mirrors, notified, ctx } = this
    const { legs, output, shards } = ctx
    // CLIENT TRACKING REDIRECT finds its receiver by the ID of a main leg, and a client that has only
    // subscribed has none. A PING opens one.
    if (legs.main.size === 0 && wordsOf(args).includes(INVALIDATIONS)) yield* ask(ctx, PING, ANY_SLOT)
    const { leg, reply } = yield* ask(ctx, args, 0, () => this.homeLeg)
    if (isErrorReply(reply)) return output.reply(reply)
    const isPattern = name.startsWith('p')
    const names = wordsOf(args).slice(1)
    const mirrored = names.filter(each => mayBeNotified(each, isPattern))
    const keyOf = (each: string): string => subscriptionKey(each, isPattern)
    this.count(leg, isPattern, names)
    const isLeaving = name.includes('un')
    if (!isLeaving) {
      if (!this.settleAt(leg)) return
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
    if ((mirrored.length > 0 || names.length === 0) && !(yield* repeatAt(ctx, followers, request))) return
    if (notified.size === 0) mirrors.clear()
    // Messages that were held back must reach the client before the confirmation that it has unsubscribed.
    if (isLeaving) output.release()
    if (textOf(reply).endsWith(':0\r\n')) this.home = null
    output.confirm(reply)
  }

  /** A node takes only the channels of one slot in a request. */
  private *joinShardChannels(args: Args): Task {
    const { ctx, shardChannels } = this
    const { legs, output } = ctx
    const names = wordsOf(args).slice(1)
    const bySlot = Map.groupBy(names, slotOfName)
    const legAt = (slot: number): Leg => legs.sideAt(legs.ownerOf(slot))
    if (bySlot.size > 1) {
      // If the user lacks one of the channels, it gets none. A node checks that before the slots.
      const slot = slotOfName(names[0]!)
      const { reply } = yield* ask(ctx, args, slot, () => legAt(slot))
      if (!textOf(reply).startsWith('-CROSSSLOT')) return output.reply(reply)
    }
    const joined = new Map<number, Leg>()
    for (const [slot, some] of bySlot) {
      const { leg, reply } = yield* ask(ctx, Args.ofList(['SSUBSCRIBE', ...some]), slot, () => legAt(slot))
      if (!isErrorReply(reply)) joined.set(slot, leg)
      else if (joined.size === 0) return output.reply(reply)
      else return ctx.close({ reason: 'state', trouble: 'a shard has refused its part of SSUBSCRIBE' })
    }
    for (const name of names)
      this.confirm('ssubscribe', name, shardChannels.set(name, joined.get(slotOfName(name))!).size)
    // A slot may have moved while the later ones were asked for.
    const gap = joined.size > 1 ? this.gap : null
    if (gap !== null) ctx.close({ reason: 'missed-messages', trouble: gap })
  }

  private *leaveShardChannels(args: Args): Task {
    const { shardChannels, ctx } = this
    const names = args.argc > 1 ? wordsOf(args).slice(1) : [...shardChannels.keys()]
    const legs = new Set(names.flatMap(name => shardChannels.get(name) ?? []))
    const [first, ...others] = legs
    const { reply } = yield* ask(ctx, args, THIS_SHARD, () => first ?? ctx.legs.sideAt(ctx.legs.ownerOf(0)))
    if (isErrorReply(reply)) return ctx.output.reply(reply)
    if (names.length === 0) return ctx.output.confirm(reply)
    if (!(yield* repeatAt(ctx, others, args))) return
    ctx.output.release()
    for (const name of names) {
      shardChannels.delete(name)
      this.confirm('sunsubscribe', name, shardChannels.size)
    }
  }

  /** Writes the confirmation with the client's total, because each shard counts only its own channels. */
  private confirm(kind: string, name: string, count: number): void {
    const { output, state } = this.ctx
    this.countSubscriber()
    output.confirm(`${state.isResp3 ? '>' : '*'}3\r\n${bulkOf(kind)}${bulkOf(name)}:${count}\r\n`)
  }
}
