/**
 * WATCH, MULTI and EXEC. A transaction's slot is not known before its first key, and may move until EXEC. So
 * the proxy keeps the queued requests, and begins the transaction anew wherever it belongs by now. The client
 * gets the replies of a server, and one that pipelines a transaction waits for one round trip.
 */
import { slotOfArgument } from '../../../shared/command/argument-slot.ts'
import type { CommandEntry } from '../../../shared/command/entry.ts'
import { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { crossSlotError } from '../../../shared/resp/proxy-shards.ts'
import type { Notable } from '../notable.ts'
import { Call, isErrorReply } from './call.ts'
import { ask, type Conversation, type Errand, refusal, refuse, wordsOf } from './errand.ts'
import { SPAN_REMEDY } from './fan-out.ts'
import type { Leg } from './leg.ts'
import { isPlaced, isPlaceless } from './refusals.ts'
import { ANY_SLOT, keysOf } from './routes.ts'
import { errandMax, tooLarge, weightOf } from './sizes.ts'
import { MULTI, type Queued, runSpanning, supplyScripts } from './spanning.ts'

const DISCARD = Args.of('DISCARD')
const UNWATCH = Args.of('UNWATCH')
/** What both leave of a connection, once its transaction is gone. */
const UNWATCHED: Notable = { number: -1, kind: 'transaction', name: 'UNWATCH', words: [], at: 0 }
const ABORT = '-EXECABORT Transaction discarded because of previous errors.\r\n'
/** Requests of so much `weightOf` go to a shard at a time. */
const BATCH_WEIGHT = 1 << 20

/** A request of the client, and the proxy's own reply if it does not go to a server. */
interface Step extends Queued {
  readonly own: string | null
}

/** A slot, and a key of it for errors. */
interface Place {
  slot: number
  readonly key: string
}

export class Transaction {
  isOpen = false
  /** Those of the queued requests. */
  bytes = 0
  /** See `weightOf`. */
  private weight = 0
  private queued: Queued[] = []
  private place: Place | null = null
  /** Where it was last begun. */
  private leg: Leg | null = null
  private isDoomed = false
  /** It has several slots, which `cross-shard-writes` allows. */
  private isSpanning = false
  /** Where keys are watched; null after their slot has moved. */
  private watch: { readonly place: Place; leg: Leg | null } | null = null
  /** Not noted in `watch` at once, because EXEC may be in flight. */
  private hasWatchMoved = false
  private readonly talk: Conversation

  constructor(talk: Conversation) {
    this.talk = talk
  }

  clear(): void {
    this.isOpen = this.isDoomed = this.isSpanning = false
    this.place = this.leg = this.watch = null
    this.queued = []
    this.bytes = this.weight = 0
  }

  /** Slots have moved. If the watched one comes back, its server knows nothing of the changes meanwhile. */
  remap(): void {
    const { talk, watch } = this
    this.hasWatchMoved ||= watch !== null && talk.shards.map.owner(watch.place.slot) !== watch.leg?.shard
  }

  /** For a command of this group, and for every request while it `isOpen`. */
  serve(entry: CommandEntry | null, args: Args): Errand {
    if (this.hasWatchMoved && this.watch !== null) this.watch.leg = null
    this.hasWatchMoved = false
    if (this.isOpen || entry!.name === 'multi') return this.advance(entry, args)
    return entry!.name === 'watch' ? this.watchKeys(args) : this.answerOutside(entry!, args)
  }

  private *watchKeys(args: Args): Errand {
    const { talk, watch } = this
    const place = watch?.place ?? { slot: slotOfArgument(args, 1), key: args.text(1) }
    const other = wordsOf(args).find((_, i) => i > 0 && slotOfArgument(args, i) !== place.slot)
    if (other !== undefined) return yield* refuse(talk, crossSlotError([place.key, other]))
    const { leg, reply } = yield* ask(talk, args, place.slot)
    if (!isErrorReply(reply)) {
      if (watch !== null && watch.leg !== leg) this.unwatch(leg)
      this.watch = { place, leg: watch === null || watch.leg === leg ? leg : null }
    }
    talk.output.reply(reply)
  }

  private *answerOutside({ name }: CommandEntry, args: Args): Errand {
    const { reply } = yield* ask(this.talk, args, ANY_SLOT)
    if (name === 'unwatch' ? !isErrorReply(reply) : name === 'exec' && args.argc > 1) {
      this.unwatch(null)
      this.watch = null
    }
    this.talk.output.reply(reply)
  }

  /** Each leg that may watch keys stops that. */
  private unwatch(except: Leg | null): void {
    const { legs } = this.talk
    for (const leg of legs.main.values())
      if (leg !== except && leg.session.state.isWatching) legs.tell(leg, UNWATCH, UNWATCHED)
  }

  /** Serves this request, and those that have arrived after it, up to the end of the transaction. */
  private *advance(first: CommandEntry | null, args: Args): Errand {
    const { output } = this.talk
    const begins = !this.isOpen
    if (begins) this.place = this.watch?.place ?? null
    const steps = this.gather(first, args)
    const last = steps.at(-1)!
    const ends = last.entry?.name === 'exec' || last.entry?.name === 'discard'
    const isExec = last.entry?.name === 'exec' && last.args.argc === 1
    const isOwnExec = (): boolean => isExec && this.ownResult !== null
    const replies = yield* this.send(steps, begins, isOwnExec)
    if (replies === null) return
    const isLeftOpen = (leg: Leg): boolean => leg.session.isInMulti && (leg !== this.leg || isOwnExec())
    if (this.talk.legs.all().some(isLeftOpen))
      return this.talk.close({ reason: 'state', trouble: 'a shard has refused DISCARD' })
    if (output.gathered.hasBegun) return this.end()
    this.isOpen ||= !isErrorReply(replies[0] as Uint8Array)
    for (const [i, step] of steps.entries()) {
      const reply = replies[i]!
      if (step === last && ends) break
      output.reply(reply)
      const { name } = step.entry ?? {}
      if (name === 'multi' || name === 'watch') continue
      if (typeof reply === 'string' ? reply.startsWith('-') : isErrorReply(reply)) this.isDoomed = true
      else this.queued.push(step)
    }
    if (!ends) return void (this.isOpen || this.forget())
    if (!isOwnExec() || !this.isOpen) output.reply(replies.at(-1)!)
    else output.reply(this.ownResult || (yield* runSpanning(this.talk, this.queued)))
    // A server that has refused DISCARD is still in the transaction.
    if (!this.leg?.session.isInMulti) this.end()
  }

  private end(): void {
    this.unwatch(null)
    this.clear()
  }

  /** MULTI was refused. */
  private forget(): void {
    const { watch } = this
    this.clear()
    this.watch = watch
  }

  /** The reply to EXEC if the server must not run it, '' if the proxy runs it, and else null. */
  private get ownResult(): string | null {
    if (this.isDoomed) return ABORT
    if (this.watch !== null && this.watch.leg !== this.leg)
      return this.talk.state.isResp3 ? '_\r\n' : '*-1\r\n'
    return this.isSpanning ? '' : null
  }

  private gather(first: CommandEntry | null, args: Args): Step[] {
    const { input, isLoggedIn, shards } = this.talk
    const steps = [this.judge(first, args)]
    const until = this.weight + BATCH_WEIGHT
    while (isLoggedIn && this.weight < until && !/^(exec|discard)$/.test(steps.at(-1)!.entry?.name ?? '')) {
      const next = input.peek()
      const entry = next && shards.routes.find(next)
      if (next === null || entry?.route === 'quit' || entry?.name === 'reset') break
      steps.push(this.judge(entry, input.take()))
    }
    return steps
  }

  private judge(entry: CommandEntry | null, args: Args): Step {
    // A server would route it by its keys before it refuses it.
    if (entry?.name === 'watch') return { entry, args, own: refusal(this.talk, errors.watchInMulti) }
    this.weight += weightOf(args)
    const fits = this.weight <= errandMax(this.talk.shards.host.budget) || entry?.route === 'transaction'
    if (fits) this.bytes += args.extent()
    const error = fits ? entry && this.objection(entry, args) : tooLarge('transaction')
    this.isDoomed ||= error !== null
    if (error !== null) return { entry, args, own: refusal(this.talk, error) }
    if (entry?.name.match(/^eval(_ro)?$/)) this.talk.shards.scripts.noteEval(args)
    const isQueuedHere = this.isSpanning && entry !== null && !/^(multi|exec|discard)$/.test(entry.name)
    return { entry, args, own: isQueuedHere ? '+QUEUED\r\n' : null }
  }

  /** Takes note of the request's slots, unless it cannot be a part of this transaction. */
  private objection(entry: CommandEntry, args: Args): string | null {
    const { name, route } = entry
    if (isPlaceless(entry, args)) return null
    if (!isPlaced(entry))
      return `ERR '${name}' cannot be part of a transaction, which runs on one of the shards`
    const places = keysOf(entry, args).map(i => ({ slot: slotOfArgument(args, i), key: args.text(i) }))
    const [first] = places
    const apart = route!.startsWith('split') ? undefined : places.find(({ slot }) => slot !== first!.slot)
    if (apart !== undefined) return crossSlotError([first!.key, apart.key])
    this.place ??= first ?? null
    const other = places.find(({ slot }) => slot !== this.place!.slot)
    if (other === undefined) return null
    this.isSpanning = this.talk.shards.spansShards && this.watch === null
    if (this.isSpanning) return null
    return crossSlotError([this.place!.key, other.key]) + (this.watch === null ? SPAN_REMEDY : '')
  }

  /** Returns a reply for each step; null if the connection has been closed. */
  private *send(
    steps: Step[],
    begins: boolean,
    isOwnExec: () => boolean,
  ): Errand<(Uint8Array | string)[] | null> {
    const { talk } = this
    const { legs } = talk
    const publishes = [...this.queued, ...steps].some(({ entry }) => entry?.route === 'first')
    const route = new Call(this.place?.slot ?? (publishes ? 0 : ANY_SLOT))
    for (;;) {
      const stays = route.slot === ANY_SLOT && this.leg?.session.isInMulti
      const leg = stays ? this.leg! : legs.legFor(route)
      const earlier = leg === this.leg && leg.session.isInMulti ? [] : this.queued
      yield* supplyScripts(talk, leg, [...earlier, ...steps])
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
      // When the reply to EXEC begins, the same shard has answered all steps before it.
      const begin = (): void => {
        for (const reply of replies(steps.slice(0, -1))) talk.output.reply(reply)
      }
      if (exec) talk.output.gathered.offer({ calls: [exec], begin })
      if (calls.length > 0) yield
      const withdrawn = calls.find(({ isAnswered }) => !isAnswered)
      const opening = begins || earlier === this.queued ? calls[0] : undefined
      if (opening?.isAnswered && isErrorReply(opening.reply) && (withdrawn !== undefined || !begins)) {
        talk.close({ reason: 'state', trouble: 'a shard has refused MULTI after another took it' })
        return null
      }
      if (withdrawn === undefined) return replies(steps)
      route.slot = withdrawn.slot
      route.askAt = withdrawn.askAt
    }
  }

  /** Opens the transaction at that leg with what is queued, unless it is open there. Returns those calls. */
  private begin(leg: Leg, route: Call, begins: boolean): Call[] {
    const { caching, legs } = this.talk
    const isOpenThere = leg === this.leg && leg.session.isInMulti
    if (!isOpenThere && this.leg?.session.isInMulti) legs.tell(this.leg, DISCARD, UNWATCHED)
    this.leg = leg
    if (isOpenThere) return []
    if (caching !== null) legs.send(leg, caching)
    if (route.askAt !== '') legs.send(leg, Args.of('ASKING'))
    if (begins) return []
    const again = this.isSpanning ? [] : this.queued.map(({ args }) => args)
    return [MULTI, ...again].map(request => legs.send(leg, request, new Call(route.slot)))
  }
}
