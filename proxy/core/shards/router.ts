/**
 * Routes one client's requests to the shards of a cluster, in their order. Start reading here;
 * docs/internals/shards.md has the design. This folder uses four terms:
 * - A *leg* is one client's session with one shard (`leg.ts`).
 * - A *call* is one request on one leg (`call.ts`).
 * - A *task* serves a request that takes several calls, such as MGET or a transaction (`task.ts`).
 * - A call is *withdrawn* when its leg hands it back unanswered, usually after MOVED or ASK, to be routed
 *   again.
 *
 * A request or whole transaction for one slot takes the fast path: it is sent as soon as `Legs.admits`
 * allows, and its reply passes unchanged. Any other request runs as a task.
 */

import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { routedCursor, slotOfArgument } from '../../../shared/command/argument-slot.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import { Args } from '../../../shared/resp/args.ts'
import { whileSubscribed } from '../../../shared/resp/errors.ts'
import { asksForNotices, setNotices } from '../notices.ts'
import { Call, THIS_SHARD } from './call.ts'
import { describeSelf, listOrKill } from './clients.ts'
import { split, toAllShards, toUsedShards } from './fan-out.ts'
import type { Leg } from './leg.ts'
import { Kind, kindOf, kindWithoutSlot } from './order.ts'
import { ANY_SLOT, commonSlotOf, databaseSlotOf, keysOf, slotOfKeys } from './routes.ts'
import { changeSetting, settingOf } from './settings.ts'
import { taskMax, tooLarge, weightOf } from './sizes.ts'
import type { SlotMap } from './slot-map.ts'
import { Subscriptions } from './subscriptions.ts'
import { ask, type ClientContext, refuse, type Task, wordsOf } from './task.ts'
import { Transaction } from './transaction.ts'
import { WholeTransaction } from './whole-transaction.ts'

/** The most requests of one client that may wait for their replies. */
const QUEUE_MAX = 4096
/** Stands in place of a slot for a request that runs as a task. */
const TASK = -3
/** By `pipeline-order`: from this kind on, a call is not in flight together with calls to other shards. */
const ORDERED_FROM = { connection: Kind.value, release: Kind.acquire, slot: Kind.barrier }
const { no_mandatory_keys: runsScript } = flagBit

export class Router {
  readonly subscriptions: Subscriptions
  readonly transaction: Transaction
  private task: Task | null = null
  /** Whether the output's queue has withdrawn calls that are still to be sent again. */
  private hasWithdrawn = false
  /** Whether the next request has waited, and would not have with `pipeline-order release`. */
  private waitsForOrder = false
  /** Among the calls since none was in flight. */
  private strictest: Kind = Kind.read
  private readonly ctx: ClientContext

  constructor(ctx: ClientContext) {
    this.ctx = ctx
    this.subscriptions = new Subscriptions(ctx)
    this.transaction = new Transaction(ctx)
  }

  /** Whether a request has been taken from the input and is not answered yet. */
  get isBusy(): boolean {
    return this.task !== null || this.ctx.output.queue.length > 0
  }

  /**
   * Continues the running task, and sends withdrawn calls again in their order. Returns whether the next
   * request may be taken.
   */
  resume(): boolean {
    const { legs, output, shards } = this.ctx
    if (this.task !== null) {
      if (legs.inFlight > 0 || output.taskReplies.isReady || shards.gatherLimiter.holdsBack(this.ctx))
        return false
      if (!this.task.next().done) return this.resume()
      this.task = null
      output.release()
      shards.gatherLimiter.end(this.ctx)
    }
    if (!this.hasWithdrawn) return true
    for (const call of output.queue) {
      if (call.withdrawn === null) continue
      const leg = call.isSubscription ? this.subscriptions.homeLeg : legs.legFor(call)
      const { prelude } = call
      if (!legs.admits(leg, call)) return false
      if (!(prelude instanceof WholeTransaction))
        this.send(leg, shards.routes.find(call.withdrawn), call.withdrawn, call)
      else if (!prelude.mayHaveRun) prelude.send(legs, leg, call)
      else {
        this.ctx.close({ reason: 'state', trouble: 'a shard has refused MULTI, and then redirected' })
        return false
      }
    }
    this.hasWithdrawn = false
    return true
  }

  /**
   * A leg has handed calls back. They are sent again once the calls that are still in flight have completed.
   */
  withdrawn(): void {
    this.hasWithdrawn = this.ctx.legs.needsBarrier = true
  }

  /**
   * Routes the request that `Input.peek` has returned. Returns false if it must wait, and leaves it in the
   * input.
   */
  take(args: Args): boolean {
    const { input, shards, state } = this.ctx
    const entry = shards.routes.find(args)
    if (entry?.name === 'scan' && state.db === 0 && isPlainCursor(routedCursor(args))) return this.scanAnew()
    const slot = this.slotOf(entry, args)
    const isPlain = slot === TASK && this.repliesPlainly && this.subscriptions.isPlainChange(entry, args)
    if (isPlain) return this.takeSubscription(args)
    if (this.subscriptions.isUncounted) return false
    // A SELECT of the present database does not reach `ClientState.apply`.
    if (entry?.name === 'select') this.ctx.state.noteChange()
    if (slot === TASK)
      return entry?.name === 'multi' && this.mayPipeline
        ? this.takeMulti(entry)
        : this.takeAsTask(entry, args)
    const call = new Call(slot)
    const leg = this.admit(call, slot < 0 ? kindWithoutSlot(entry) : kindOf(entry!, args))
    if (leg === null) return false
    this.send(leg, entry, args, call)
    input.drop()
    return true
  }

  /** A cursor from before a growth would be read as one of a later slot, and miss the earlier slots. */
  private scanAnew(): boolean {
    const { input } = this.ctx
    input.putBack([Args.ofList(wordsOf(input.take()).with(1, '0'))])
    return true
  }

  private takeMulti(entry: CommandEntry): boolean {
    const { input, legs, shards } = this.ctx
    const whole = WholeTransaction.take(this.ctx)
    if (whole === null) return this.takeAsTask(entry, input.peek()!)
    const exec = new Call(whole.slot)
    const leg = this.admit(exec, Kind.acquire)
    if (leg === null) input.putBack(whole.requests)
    else {
      exec.prelude = whole
      whole.send(legs, leg, exec)
      shards.host.stats.requests += whole.requests.length - 1
    }
    return leg !== null
  }

  /** It follows only its own kind. They share one leg, so a new map need not hold them back. */
  private takeSubscription(args: Args): boolean {
    const { input, legs, output } = this.ctx
    const leg = this.subscriptions.homeLeg
    if (leg.calls.length < legs.inFlight || leg.isPaused || output.queue.length >= QUEUE_MAX) return false
    const call = new Call(0)
    call.isForwarded = call.isSubscription = true
    output.queue.push(call)
    this.subscriptions.send(leg, args, call)
    input.drop()
    return true
  }

  private takeAsTask(entry: CommandEntry | null, args: Args): boolean {
    const { input, legs, output, shards } = this.ctx
    if (legs.inFlight > 0 || output.queue.length > 0) return false
    const keys = this.transaction.isOpen || this.ctx.state.db !== 0 ? 0 : gatheredKeys(entry, args)
    const request = input.take()
    if (keys > 0) shards.gatherLimiter.enter(this.ctx, keys, () => wouldStall(shards.map, entry!, request))
    output.hold()
    this.task = this.taskFor(entry, request)
    return true
  }

  /** Queues a call of the fast path, and returns its leg; null if it must wait. */
  private admit(call: Call, kind: Kind): Leg | null {
    const { legs, output, shards } = this.ctx
    const { order } = shards
    const leg = call.slot < 0 ? legs.anyLeg() : legs.at(legs.ownerOf(call.slot))
    call.isOrdered = kind >= ORDERED_FROM[order]
    call.isRelease = kind === Kind.release && order === 'release'
    // A transaction is one call in the queue, and many in flight.
    if (output.queue.length >= QUEUE_MAX || legs.inFlight >= QUEUE_MAX) return null
    if (!legs.admits(leg, call)) {
      const mayPass = kind <= Kind.value && this.strictest < Kind.acquire
      this.waitsForOrder ||= order === 'connection' && mayPass && legs.waitsOnlyForOrder(leg)
      return null
    }
    if (this.waitsForOrder) shards.host.stats.orderWaits++
    this.waitsForOrder = false
    if (legs.inFlight === 0 || kind > this.strictest) this.strictest = kind
    call.isForwarded = true
    output.queue.push(call)
    return leg
  }

  private send(leg: Leg, entry: CommandEntry | null, args: Args, call: Call): void {
    if (call.isSubscription) return this.subscriptions.send(leg, args, call)
    if (entry !== null && (entry.flags & runsScript) !== 0) this.prepareScript(leg, entry, args)
    this.ctx.legs.send(leg, args, call)
  }

  /**
   * Before EVALSHA, loads the script at that shard; for EVAL, remembers it. A client that has not logged in
   * must not fill the proxy's cache of scripts.
   */
  private prepareScript(leg: Leg, { name }: CommandEntry, args: Args): void {
    const { isLoggedIn, legs, shards } = this.ctx
    if (!isLoggedIn) return
    if (name.startsWith('evalsha')) legs.loadScript(leg, args, 1)
    else if (name.startsWith('eval')) shards.scripts.noteEval(args)
  }

  /**
   * Whether the client is in RESP2's subscriber mode, which allows only a few commands and changes PING's
   * reply.
   */
  private get isInSubscriberMode(): boolean {
    return !this.ctx.state.isResp3 && this.subscriptions.leg !== null
  }

  private slotOf(entry: CommandEntry | null, args: Args): number {
    return this.needsTasks ? TASK : plainSlotOf(entry, args, this.ctx.state.db)
  }

  private get needsTasks(): boolean {
    return !this.repliesPlainly || this.isInSubscriberMode
  }

  /** Whether the next request is neither queued nor muted, and follows no CLIENT CACHING. */
  private get repliesPlainly(): boolean {
    const { caching, output } = this.ctx
    return !this.transaction.isOpen && caching === null && output.muted === 0
  }

  /** Whether a transaction that begins now may take the fast path. */
  private get mayPipeline(): boolean {
    return !this.needsTasks && !this.transaction.isWatching && this.ctx.isLoggedIn
  }

  private *answerSubscriber(entry: CommandEntry | null, args: Args): Task {
    const { subscriptions, ctx } = this
    if (entry?.route === 'subscription') yield* subscriptions.change(entry, args)
    else if (entry !== null && entry.name !== 'ping') yield* refuse(ctx, whileSubscribed(entry.name))
    else ctx.output.reply((yield* ask(ctx, args, THIS_SHARD, () => subscriptions.leg!)).reply)
  }

  private *taskFor(entry: CommandEntry | null, args: Args): Task {
    const { ctx, transaction } = this
    const { caching } = ctx
    if (isFinal(entry)) this.startOver(entry!, args)
    else if (this.isInSubscriberMode) yield* this.answerSubscriber(entry, args)
    else if (transaction.isOpen || entry?.route === 'transaction') yield* transaction.serve(entry, args)
    else if (entry === null && isForNotices(args)) ctx.output.reply(setNotices(ctx.state, wordsOf(args)))
    else if (plainSlotOf(entry, args, this.ctx.state.db) === TASK) yield* this.special(entry!, args)
    else yield* this.plain(entry, args)
    // CLIENT CACHING applies only to the next request or transaction.
    if (ctx.caching === caching && !transaction.isOpen) ctx.caching = null
  }

  /**
   * A request for one shard that cannot take the fast path, because it follows CLIENT CACHING or CLIENT REPLY
   * has switched its reply off.
   */
  private *plain(entry: CommandEntry | null, args: Args): Task {
    const { ctx } = this
    const { taskReplies } = ctx.output
    const prepare = (call: Call): Leg => {
      taskReplies.allowStreaming({ calls: [call] })
      const leg = ctx.legs.legFor(call)
      if (entry !== null) this.prepareScript(leg, entry, args)
      if (ctx.caching !== null) ctx.legs.send(leg, ctx.caching)
      return leg
    }
    const { reply } = yield* ask(ctx, args, plainSlotOf(entry, args, this.ctx.state.db), prepare)
    if (!taskReplies.isStreaming) ctx.output.reply(reply)
  }

  /** Chooses the task for a command by its route (`shared/command/route.ts`). */
  private special(entry: CommandEntry, args: Args): Task {
    const { ctx } = this
    const { host, map } = ctx.shards
    const copies = entry.route!.startsWith('split') ? 1 : map.owners.length
    if (copies * weightOf(args) > taskMax(host.budget)) return refuse(ctx, tooLarge('request'))
    if (entry.name === 'client|list' || entry.name === 'client|kill') return listOrKill(ctx, entry, args)
    if (entry.name === 'client|info') return describeSelf(ctx, args)
    switch (entry.route!.split(':')[0]) {
      case 'setting':
        return changeSetting(ctx, entry, args)
      case 'subscription':
        return this.subscriptions.change(entry, args)
      case 'split':
      case 'split-atomic':
        return split(ctx, entry, args)
      case 'any':
      case 'shards':
      case 'slots':
        return toAllShards(ctx, entry, args)
      case 'used':
        return toUsedShards(ctx, entry, args)
      default:
        return refuse(ctx, aboutOneNode(entry))
    }
  }

  /**
   * Answers QUIT and RESET. RESET closes all legs, so the next request opens new ones in the default state.
   */
  private startOver({ name }: CommandEntry, args: Args): void {
    const { legs, output, state } = this.ctx
    output.release()
    if (name === 'reset' && output.muted > 1) output.muted = 0
    output.reply(name === 'quit' ? '+OK\r\n' : '+RESET\r\n')
    if (name === 'quit') return this.ctx.close({ reason: 'client', trouble: '' })
    // Another connection redirects its invalidations to this one, which on a single server outlasts RESET.
    // Here the legs that receive them would be gone, and the client would keep stale keys without noticing.
    if (state.isBound)
      return this.ctx.close({ reason: 'state', trouble: 'RESET after tracking with REDIRECT' })
    legs.dropAll()
    state.apply(settingOf(args))
    this.subscriptions.clear()
    this.transaction.clear()
  }
}

function isForNotices(args: Args): boolean {
  return args.is(0, 'CLIENT') && asksForNotices(wordsOf(args))
}

function isFinal(entry: CommandEntry | null): boolean {
  return entry?.route === 'quit' || entry?.name === 'reset'
}

/** The size of a scatter-gather request for `GatherLimiter`: the keys of MGET, infinite for KEYS, else 0. */
function gatheredKeys(entry: CommandEntry | null, { argc }: Args): number {
  if (entry?.route === 'split:order') return argc - 1
  return entry?.route === 'slots:concat' ? Number.POSITIVE_INFINITY : 0
}

/** Whether a scatter-gather request would have to wait for a shard that is down. */
function wouldStall(map: SlotMap, entry: CommandEntry, args: Args): boolean {
  if (map.owners.every(({ isHealthy }) => isHealthy)) return false
  const keys = keysOf(entry, args)
  return keys.length === 0 || keys.some(i => !map.owner(slotOfArgument(args, i))?.isHealthy)
}

/** The slot of a request by its route alone: a slot number, `ANY_SLOT` or `TASK`. */
function plainSlotOf(entry: CommandEntry | null, args: Args, db: number): number {
  if (entry === null ? isForNotices(args) : entry.route === 'transaction') return TASK
  const home = databaseSlotOf(entry, db)
  if (home !== undefined) return home
  switch (entry?.route ?? 'any') {
    case 'keys':
      return slotOfKeys(entry!, args)
    case 'any':
      // The nodes keep this route for them, which proxies of release 0.7.0 need.
      return entry?.name === 'config|get' || entry?.name === 'client|info' ? TASK : ANY_SLOT
    case 'query:any':
      return ANY_SLOT
    case 'setting':
      // SELECT of the present database changes nothing, so one shard is enough to check the permission.
      return entry!.name === 'select' && args.integer(1) === db ? ANY_SLOT : TASK
    case 'first':
    case 'query:first':
      return 0
    case 'channel':
      return slotOfArgument(args, 1)
    case 'cursor':
      return routedCursor(args) % SLOT_COUNT
    default:
      return entry!.route!.startsWith('split') ? slotOfSplit(entry!, args) : TASK
  }
}

function slotOfSplit(entry: CommandEntry, args: Args): number {
  const slot = args.argc === 2 ? slotOfArgument(args, 1) : commonSlotOf(entry, args)
  return slot === ANY_SLOT ? TASK : slot
}

/**
 * The error for a command about a single node. Client libraries probe with CLUSTER to learn whether they must
 * route requests themselves, so that error begins as it does on a server without cluster mode.
 */
function aboutOneNode({ name }: CommandEntry): string {
  const advice = `'${name}' is about one node. Send it to that; INFO CLUSTER lists the primaries`
  return name.startsWith('cluster')
    ? `ERR This instance has cluster support disabled: ${advice}`
    : `ERR ${advice}`
}

/** One of database 0 is just a slot, or has a position of at least 2 ** 28 above it (given-cursors.ts). */
function isPlainCursor(cursor: number): boolean {
  return cursor >= SLOT_COUNT && cursor < 2 ** 28 * SLOT_COUNT
}
