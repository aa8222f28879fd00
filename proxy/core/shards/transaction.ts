/**
 * WATCH, MULTI and EXEC. A transaction's slot is unknown until its first key, and may move before EXEC. So
 * the proxy keeps the queued requests, and when the transaction belongs to another shard, it discards it at
 * the old one and replays it at the new one. The client gets the servers' own replies, and a pipelined
 * transaction takes one round trip.
 */

import { slotOfArgument } from '../../../shared/command/argument-slot.ts'
import type { CommandEntry } from '../../../shared/command/entry.ts'
import { conditionKeys } from '../../../shared/command/exec-conditions.ts'
import { nestingOf } from '../../../shared/command/nesting.ts'
import { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { crossSlotError, strayChannelError, USE_DATABASE } from '../../../shared/resp/proxy-shards.ts'
import type { Notable } from '../notable.ts'
import { Call, isErrorReply } from './call.ts'
import { askShards, type ShardReplies, SPAN_REMEDY, wholeOf } from './fan-out.ts'
import type { Leg } from './leg.ts'
import { elementsOf, isNull, listOf } from './merge.ts'
import { ANY_SLOT, databaseSlotOf, keysOf, slotOfCondition } from './routes.ts'
import { taskMax, tooLarge, weightOf } from './sizes.ts'
import { loadScripts, MULTI, type Queued, runSpanning } from './spanning.ts'
import { ask, type ClientContext, refusal, refuse, type Task } from './task.ts'

const DISCARD = Args.of('DISCARD')
const UNWATCH = Args.of('UNWATCH')
/** The effect of DISCARD or UNWATCH on a leg's next connection: it watches no keys. */
const UNWATCHED: Notable = { number: -1, kind: 'transaction', name: 'UNWATCH', words: [], at: 0 }
const ABORT = '-EXECABORT Transaction discarded because of previous errors.\r\n'
const SPANS_WITH_CONDITIONS = 'CROSSSLOT A transaction with conditions must have all its keys in one slot'
/** Pipelined requests are sent in batches of about this weight (see `weightOf`). */
const BATCH_WEIGHT = 1 << 20

/** A request of the client. `own` is the proxy's reply if the request is not sent to a server. */
interface Step extends Queued {
  readonly own: string | null
}

/** A slot, and one of its keys for error messages. */
interface Place {
  readonly db: number
  slot: number
  readonly key: string
  readonly isChannel?: boolean
}

export class Transaction {
  isOpen = false
  /** The bytes of the queued requests. */
  bytes = 0
  /** See `weightOf`. */
  private weight = 0
  private queued: Queued[] = []
  private place: Place | null = null
  /** The leg on which MULTI was last sent. */
  private leg: Leg | null = null
  /**
   * The error of EXEC, if a request was refused while it was queued, or its conditions are in another slot.
   */
  private doom: string | null = null
  /** Its keys span several slots, which `cross-shard-writes` allows. */
  private isSpanning = false
  /** It has a PUBLISH or PUBSUB, so without keys it runs at the shard of slot 0. */
  private publishes = false
  /** The queued requests such as INFO, which the other shards answer just before EXEC. */
  private readonly reports = new Map<Args, { readonly entry: CommandEntry; replies: ShardReplies }>()
  /** The slot of the watched keys and the leg that watches them. The leg is null once the slot has moved. */
  private watch: { readonly place: Place; leg: Leg | null } | null = null
  /**
   * The watched slot has moved; the next request notes that in `watch`. If that happened while EXEC is in
   * flight, we would tell the client that a transaction was aborted although it has run.
   */
  private hasWatchMoved = false
  /** Its client has watched keys at another deployment, so EXEC must abort. */
  hasLostWatch = false
  private readonly ctx: ClientContext

  constructor(ctx: ClientContext) {
    this.ctx = ctx
  }

  get isWatching(): boolean {
    return this.watch !== null || this.hasLostWatch
  }

  clear(): void {
    this.isOpen = this.isSpanning = this.publishes = this.hasLostWatch = false
    this.reports.clear()
    this.doom = this.place = this.leg = this.watch = null
    this.queued = []
    this.bytes = this.weight = 0
  }

  /**
   * Slots have moved. If the watched slot has left its shard, EXEC must abort even if the slot returns,
   * because the server that watches has not seen the writes in between.
   */
  remap(): void {
    const { ctx, watch } = this
    this.hasWatchMoved ||= watch !== null && ctx.shards.map.owner(watch.place.slot) !== watch.leg?.shard
  }

  /** The task for a transaction command, or for any request while the transaction is open. */
  serve(entry: CommandEntry | null, args: Args): Task {
    this.noteMovedWatch()
    if (this.isOpen || entry!.name === 'multi') return this.advance(entry, args)
    return entry!.name === 'watch' ? this.watchKeys(entry!, args) : this.answerOutside(entry!, args)
  }

  private noteMovedWatch(): void {
    if (this.hasWatchMoved && this.watch !== null) this.watch.leg = null
    this.hasWatchMoved = false
  }

  private *watchKeys(entry: CommandEntry, args: Args): Task {
    const { ctx, watch } = this
    const places = this.placesOf(entry, args)
    const place = watch?.place ?? places[0]!
    const other = places.find(({ slot }) => slot !== place.slot)
    if (other !== undefined) return yield* refuse(ctx, apartError(place, other))
    const { leg, reply } = yield* ask(ctx, args, place.slot)
    if (!isErrorReply(reply)) {
      // If the slot has moved since an earlier WATCH, those keys are no longer watched, and EXEC must abort.
      if (watch !== null && watch.leg !== leg) this.unwatch(leg)
      ctx.state.noteChange()
      this.watch = { place, leg: watch === null || watch.leg === leg ? leg : null }
    }
    ctx.output.reply(reply)
  }

  /** EXEC, DISCARD or UNWATCH outside a transaction. A malformed EXEC ends a WATCH, as on a server. */
  private *answerOutside({ name }: CommandEntry, args: Args): Task {
    const { reply } = yield* ask(this.ctx, args, ANY_SLOT)
    if (name === 'unwatch' ? !isErrorReply(reply) : name === 'exec' && conditionKeys(args) === null) {
      this.unwatch(null)
      this.watch = null
      this.hasLostWatch = false
    }
    this.ctx.output.reply(reply)
  }

  /** Sends UNWATCH on each leg that watches keys. */
  private unwatch(except: Leg | null): void {
    const { legs } = this.ctx
    for (const leg of legs.main.values())
      if (leg !== except && leg.session.state.isWatching) legs.sendChange(leg, UNWATCH, UNWATCHED)
  }

  /** Serves this request and those that are pipelined behind it, up to the end of the transaction. */
  private *advance(first: CommandEntry | null, args: Args): Task {
    const { output } = this.ctx
    const begins = !this.isOpen
    if (begins) this.place = this.watch?.place ?? null
    const steps = this.takeBatch(first, args)
    const last = steps.at(-1)!
    const ends = last.entry?.name === 'exec' || last.entry?.name === 'discard'
    const isExec = last.entry?.name === 'exec' && conditionKeys(last.args) !== null
    const isOwnExec = (): boolean => isExec && this.ownResult !== null
    if (isExec && this.doom === null) yield* this.askForReports()
    const replies = yield* this.send(steps, begins, isOwnExec)
    if (replies === null) return
    const isLeftOpen = (leg: Leg): boolean => leg.session.isInMulti && (leg !== this.leg || isOwnExec())
    if (this.ctx.legs.all().some(isLeftOpen))
      return this.ctx.close({ reason: 'state', trouble: 'a shard has refused DISCARD' })
    if (output.taskReplies.isStreaming) return this.end()
    this.isOpen ||= !isErrorReply(replies[0] as Uint8Array)
    for (const [i, step] of steps.entries()) {
      const reply = replies[i]!
      if (step === last && ends) break
      output.reply(reply)
      const { name } = step.entry ?? {}
      if (name === 'multi' || name === 'watch') continue
      if (typeof reply === 'string' ? reply.startsWith('-') : isErrorReply(reply)) this.doom = ABORT
      else this.queued.push(step)
    }
    if (!ends) return void (this.isOpen || this.forget())
    if (!isExec || !this.isOpen) output.reply(replies.at(-1)!)
    else if (!isOwnExec()) output.reply(this.completed(replies.at(-1) as Uint8Array, this.leg))
    else output.reply(this.ownResult || this.completed(yield* runSpanning(this.ctx, this.queued), null))
    // A server that has refused DISCARD is still in the transaction.
    if (!this.leg?.session.isInMulti) this.end()
  }

  /** It precedes EXEC, because the reply of a transaction that has run must not wait for another shard. */
  private *askForReports(): Task {
    for (const [args, report] of this.reports) report.replies = yield* askShards(this.ctx, report.entry, args)
    this.noteMovedWatch()
  }

  /** Adds the other shards' parts to the reports in the reply to EXEC, which has come from that leg. */
  private completed(reply: Uint8Array, leg: Leg | null): Uint8Array {
    if (this.reports.size === 0 || isErrorReply(reply) || isNull(reply)) return reply
    const elements = elementsOf(reply).map((element, i) => {
      const { args } = this.queued[i]!
      const report = this.reports.get(args)
      if (report === undefined || isErrorReply(element)) return element
      if (leg !== null && report.replies.has(leg.shard)) report.replies.set(leg.shard, element)
      return wholeOf(this.ctx, report.entry, args, report.replies)
    })
    return listOf(elements)
  }

  private end(): void {
    this.unwatch(null)
    this.clear()
  }

  /** MULTI was refused, so no transaction is open, but a WATCH stays in force. */
  private forget(): void {
    const { hasLostWatch, watch } = this
    this.clear()
    this.watch = watch
    this.hasLostWatch = hasLostWatch
  }

  /**
   * What EXEC yields if the server must not run it: the reply for an aborted transaction, or '' if it spans
   * slots and `runSpanning` runs it. The server then gets DISCARD instead. Null if the server runs EXEC.
   */
  private get ownResult(): string | null {
    if (this.doom !== null) return this.doom
    if (this.hasLostWatch || (this.watch !== null && this.watch.leg !== this.leg))
      return this.ctx.state.isResp3 ? '_\r\n' : '*-1\r\n'
    return this.isSpanning ? '' : null
  }

  /** Takes the batch of requests that begins with this one from the input. */
  private takeBatch(first: CommandEntry | null, args: Args): Step[] {
    const { input, isLoggedIn, shards } = this.ctx
    const steps = [this.stepFor(first, args)]
    const until = this.weight + BATCH_WEIGHT
    while (isLoggedIn && this.weight < until && !/^(exec|discard)$/.test(steps.at(-1)!.entry?.name ?? '')) {
      const next = input.peek()
      const entry = next && shards.routes.find(next)
      if (next === null || entry?.route === 'quit' || entry?.name === 'reset') break
      steps.push(this.stepFor(entry, input.take()))
    }
    return steps
  }

  /** Decides whether a request goes to the server, or the proxy answers it with an error or QUEUED. */
  private stepFor(entry: CommandEntry | null, args: Args): Step {
    // A server would look at the slot of WATCH's keys first, and could redirect instead of refusing it.
    if (entry?.name === 'watch') return { entry, args, own: refusal(this.ctx, errors.watchInMulti) }
    this.weight += weightOf(args)
    const fits = this.weight <= taskMax(this.ctx.shards.host.budget) || entry?.route === 'transaction'
    if (fits) this.bytes += args.extent()
    const error = fits ? entry && this.objection(entry, args) : tooLarge('transaction')
    if (error !== null) {
      this.doom = ABORT
      return { entry, args, own: refusal(this.ctx, error) }
    }
    if (entry?.name === 'exec') this.placeConditions(args)
    if (entry?.name.match(/^eval(_ro)?$/)) this.ctx.shards.scripts.noteEval(args)
    const isQueuedHere = this.isSpanning && entry !== null && !/^(multi|exec|discard)$/.test(entry.name)
    return { entry, args, own: isQueuedHere ? '+QUEUED\r\n' : null }
  }

  /**
   * Returns why the request cannot be part of this transaction. Otherwise it notes its slots and returns
   * null.
   */
  private objection(entry: CommandEntry, args: Args): string | null {
    const { name, route } = entry
    const { db } = this.ctx.state
    const nesting = nestingOf(entry, args, db)
    this.publishes ||= route === 'first'
    if (nesting === 'report') this.reports.set(args, { entry, replies: new Map() })
    if (nesting === 'report' || nesting === 'anywhere') return null
    if (nesting === 'never') {
      const why = name === 'select' ? 'stays in its database' : 'runs on one of the shards'
      const remedy = databaseSlotOf(entry, 1) === undefined ? '' : `. ${USE_DATABASE}`
      return `ERR '${name}' cannot be part of a transaction, which ${why}${remedy}`
    }
    const places = this.placesOf(entry, args)
    const [first] = places
    const apart = route!.startsWith('split') ? undefined : places.find(({ slot }) => slot !== first!.slot)
    if (apart !== undefined) return apartError(first!, apart)
    this.place ??= first ?? null
    const other = places.find(({ slot }) => slot !== this.place!.slot)
    if (other === undefined) return null
    const maySpan = this.watch === null && db === 0
    this.isSpanning = this.ctx.shards.spansShards && maySpan
    if (this.isSpanning) return null
    return apartError(this.place!, other) + (maySpan ? SPAN_REMEDY : '')
  }

  /** Like watched keys, they keep a transaction in one slot. */
  private placeConditions(exec: Args): void {
    const { db } = this.ctx.state
    for (const at of conditionKeys(exec) ?? []) {
      const place = { db, slot: slotOfCondition(exec, at, db), key: exec.text(at) }
      this.place ??= place
      if (place.slot !== this.place.slot) this.doom ??= refusal(this.ctx, apartError(this.place, place))
      else if (this.isSpanning) this.doom ??= refusal(this.ctx, SPANS_WITH_CONDITIONS)
    }
  }

  private placesOf(entry: CommandEntry, args: Args): Place[] {
    const keys = keysOf(entry, args)
    const { db } = this.ctx.state
    const slot = databaseSlotOf(entry, db)
    if (slot !== undefined) return [{ db, slot, key: args.text(keys[0] ?? 0) }]
    const isChannel = entry.route === 'channel'
    return keys.map(i => ({ db, slot: slotOfArgument(args, i), key: args.text(i), isChannel }))
  }

  /**
   * Sends the steps to the transaction's shard, and starts over after a redirect. Returns a reply for each
   * step, or null if the client has been closed.
   */
  private *send(
    steps: Step[],
    begins: boolean,
    isOwnExec: () => boolean,
  ): Task<(Uint8Array | string)[] | null> {
    const { ctx } = this
    const { legs } = ctx
    const route = new Call(this.place?.slot ?? (this.publishes ? 0 : ANY_SLOT))
    for (;;) {
      const stays = route.slot === ANY_SLOT && this.leg?.session.isInMulti
      const leg = stays ? this.leg! : legs.legFor(route)
      const earlier = leg === this.leg && leg.session.isInMulti ? [] : this.queued
      yield* loadScripts(ctx, leg, [...earlier, ...steps])
      // The leg may have been dropped while the scripts were loaded.
      if (legs.main.get(leg.shard) !== leg) continue
      const calls = this.begin(leg, route, begins)
      const own = steps.map(step => {
        if (step.own !== null) return null
        const isHeldBack = step === steps.at(-1) && isOwnExec()
        return legs.send(leg, isHeldBack ? DISCARD : step.args, new Call(route.slot))
      })
      calls.push(...own.filter(call => call !== null))
      const replies = (some: Step[]): (Uint8Array | string)[] =>
        some.map((step, i) => step.own ?? own[i]!.reply)
      const exec = steps.at(-1)!.entry?.name === 'exec' && !isOwnExec() ? own.at(-1) : null
      // If the reply to EXEC is streamed, the replies to the earlier steps must be written first. They have
      // all arrived by then, because they come from the same shard.
      const begin = (): void => {
        for (const reply of replies(steps.slice(0, -1))) ctx.output.reply(reply)
      }
      if (exec && this.reports.size === 0) ctx.output.taskReplies.allowStreaming({ calls: [exec], begin })
      if (calls.length > 0) yield
      const withdrawn = calls.find(({ isAnswered }) => !isAnswered)
      const opening = begins || earlier === this.queued ? calls[0] : undefined
      if (opening?.isAnswered && isErrorReply(opening.reply) && (withdrawn !== undefined || !begins)) {
        ctx.close({ reason: 'state', trouble: 'a shard has refused MULTI after another took it' })
        return null
      }
      if (withdrawn === undefined) return replies(steps)
      route.slot = withdrawn.slot
      route.askAt = withdrawn.askAt
    }
  }

  /**
   * Moves the transaction to this leg unless it is open there: discards it on the old leg, and replays MULTI
   * and the queued requests. Returns the replayed calls. With `begins`, the client's own MULTI is still to be
   * sent.
   */
  private begin(leg: Leg, route: Call, begins: boolean): Call[] {
    const { caching, legs } = this.ctx
    const isOpenThere = leg === this.leg && leg.session.isInMulti
    if (!isOpenThere && this.leg?.session.isInMulti) legs.sendChange(this.leg, DISCARD, UNWATCHED)
    this.leg = leg
    if (isOpenThere) return []
    if (caching !== null) legs.send(leg, caching)
    if (route.askAt !== '') legs.send(leg, Args.of('ASKING'))
    if (begins) return []
    const again = this.isSpanning ? [] : this.queued.map(({ args }) => args)
    return [MULTI, ...again].map(request => legs.send(leg, request, new Call(route.slot)))
  }
}

/** The databases differ if SELECT has followed WATCH. */
function apartError(a: Place, b: Place): string {
  const channel = [b, a].find(({ isChannel }) => isChannel)
  if (a.db === b.db && channel !== undefined) return `CROSSSLOT ${strayChannelError(channel.key, a.db)}`
  if (a.db === b.db) return crossSlotError([a.key, b.key])
  return `CROSSSLOT A key of database ${a.db} is watched, so one of database ${b.db} must wait for UNWATCH`
}
