/**
 * Routes one client's requests in their order. A request for one shard is sent as soon as `Legs.admits` it,
 * and its reply passes unchanged. Any other is an errand.
 */

import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { routedCursor, slotOfArgument } from '../../../shared/command/argument-slot.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { whileSubscribed } from '../../../shared/resp/errors.ts'
import { Call, THIS_SHARD } from './call.ts'
import { ask, type Conversation, type Errand, refuse } from './errand.ts'
import { everywhere, introduce, split, whereUsed } from './fan-out.ts'
import { needsOnlyOneShard } from './info.ts'
import type { Leg } from './leg.ts'
import { ANY_SLOT, keysOf, slotOfKeys } from './routes.ts'
import { changeSetting, settingOf } from './settings.ts'
import { errandMax, tooLarge, weightOf } from './sizes.ts'
import type { SlotMap } from './slot-map.ts'
import { Subscriptions } from './subscriptions.ts'
import { Transaction } from './transaction.ts'

/** The most replies that a client may be owed. */
const QUEUE_MAX = 4096
/** In place of a slot: it is an errand. */
const ERRAND = -3
const { blocking, no_mandatory_keys: runsScript, readonly } = flagBit

export class Traffic {
  readonly subscriptions: Subscriptions
  readonly transaction: Transaction
  private errand: Errand | null = null
  /** Whether the queue has calls that were withdrawn. */
  private hasWithdrawn = false
  private readonly talk: Conversation

  constructor(talk: Conversation) {
    this.talk = talk
    this.subscriptions = new Subscriptions(talk)
    this.transaction = new Transaction(talk)
  }

  /** Whether a request has been taken, and not answered yet. */
  get isBusy(): boolean {
    return this.errand !== null || this.talk.output.queue.length > 0
  }

  /** Goes on with what has been taken. False if that has to wait. */
  resume(): boolean {
    const { legs, output, shards } = this.talk
    if (this.errand !== null) {
      if (legs.inFlight > 0 || output.gathered.isReady || shards.gatherings.holdsBack(this.talk)) return false
      if (!this.errand.next().done) return this.resume()
      this.errand = null
      output.release()
      shards.gatherings.end(this.talk)
    }
    if (!this.hasWithdrawn) return true
    for (const call of output.queue) {
      if (call.withdrawn === null) continue
      const leg = legs.legFor(call)
      if (!legs.admits(leg, call.isOrdered)) return false
      this.send(leg, this.talk.shards.routes.find(call.withdrawn), call.withdrawn, call)
    }
    this.hasWithdrawn = false
    return true
  }

  withdrawn(): void {
    this.hasWithdrawn = this.talk.legs.mustSettle = true
  }

  /** Takes the request that `Input.peek` has returned. False if it has to wait. */
  take(args: Args): boolean {
    const { input, legs, output, shards } = this.talk
    const entry = shards.routes.find(args)
    const slot = this.slotOf(entry, args)
    if (slot === ERRAND) {
      if (legs.inFlight > 0 || output.queue.length > 0) return false
      const keys = this.transaction.isOpen ? 0 : gatheredKeys(entry, args)
      const request = input.take()
      if (keys > 0) shards.gatherings.enter(this.talk, keys, () => wouldStall(shards.map, entry!, request))
      output.hold()
      this.errand = this.errandFor(entry, request)
    } else {
      const leg = slot < 0 ? legs.home() : legs.at(legs.ownerOf(slot))
      const isOrdered = slot < 0 || this.isOrdered(entry!)
      if (output.queue.length >= QUEUE_MAX || !legs.admits(leg, isOrdered)) return false
      const call = new Call(slot)
      call.isOrdered = isOrdered
      call.isShown = true
      output.queue.push(call)
      this.send(leg, entry, args, call)
      input.drop()
    }
    return true
  }

  private isOrdered({ flags, route }: CommandEntry): boolean {
    if ((flags & blocking) !== 0 || route === 'first' || route === 'query:first') return true
    return (flags & readonly) === 0 && this.talk.shards.ordersConnection
  }

  private send(leg: Leg, entry: CommandEntry | null, args: Args, call: Call): void {
    if (entry !== null && (entry.flags & runsScript) !== 0) this.prepareScript(leg, entry, args)
    this.talk.legs.send(leg, args, call)
  }

  private prepareScript(leg: Leg, { name }: CommandEntry, args: Args): void {
    const { isLoggedIn, legs, shards } = this.talk
    if (!isLoggedIn) return
    if (name.startsWith('evalsha')) legs.supply(leg, args, 1)
    else if (name.startsWith('eval')) shards.scripts.noteEval(args)
  }

  /** In RESP2 a subscriber may send only a few commands, and PING has another reply. */
  private get isListening(): boolean {
    return !this.talk.state.isResp3 && this.subscriptions.leg !== null
  }

  private slotOf(entry: CommandEntry | null, args: Args): number {
    const { caching, output } = this.talk
    if (this.transaction.isOpen || caching !== null || output.muted > 0 || this.isListening) return ERRAND
    return plainSlotOf(entry, args)
  }

  private *answerListener(entry: CommandEntry | null, args: Args): Errand {
    const { subscriptions, talk } = this
    if (entry?.route === 'subscription') yield* subscriptions.change(entry, args)
    else if (entry !== null && entry.name !== 'ping') yield* refuse(talk, whileSubscribed(entry.name))
    else talk.output.reply((yield* ask(talk, args, THIS_SHARD, () => subscriptions.leg!)).reply)
  }

  private *errandFor(entry: CommandEntry | null, args: Args): Errand {
    const { talk, transaction } = this
    const { caching } = talk
    if (isFinal(entry)) this.startOver(entry!, args)
    else if (this.isListening) yield* this.answerListener(entry, args)
    else if (transaction.isOpen || entry?.route === 'transaction') yield* transaction.serve(entry, args)
    else if (plainSlotOf(entry, args) === ERRAND) yield* this.special(entry!, args)
    else yield* this.plain(entry, args)
    if (talk.caching === caching && !transaction.isOpen) talk.caching = null
  }

  /** A request for one shard that follows CLIENT CACHING, or whose reply is switched off. */
  private *plain(entry: CommandEntry | null, args: Args): Errand {
    const { talk } = this
    const { gathered } = talk.output
    const prepare = (call: Call): Leg => {
      gathered.offer({ calls: [call] })
      const leg = talk.legs.legFor(call)
      if (entry !== null) this.prepareScript(leg, entry, args)
      if (talk.caching !== null) talk.legs.send(leg, talk.caching)
      return leg
    }
    const { reply } = yield* ask(talk, args, plainSlotOf(entry, args), prepare)
    if (!gathered.hasBegun) talk.output.reply(reply)
  }

  private special(entry: CommandEntry, args: Args): Errand {
    const { talk } = this
    const { host, map } = talk.shards
    const copies = entry.route!.startsWith('split') ? 1 : map.owners.length
    if (copies * weightOf(args) > errandMax(host.budget)) return refuse(talk, tooLarge('request'))
    switch (entry.route!.split(':')[0]) {
      case 'setting':
        return changeSetting(talk, entry, args)
      case 'subscription':
        return this.subscriptions.change(entry, args)
      case 'split':
      case 'split-atomic':
        return split(talk, entry, args)
      case 'shards':
      case 'slots':
        return needsOnlyOneShard(entry, args) ? introduce(talk, args) : everywhere(talk, entry, args)
      case 'used':
        return whereUsed(talk, entry, args)
      default:
        return refuse(talk, aboutOneNode(entry))
    }
  }

  /** QUIT and RESET. */
  private startOver({ name }: CommandEntry, args: Args): void {
    const { legs, output, state } = this.talk
    output.release()
    if (name === 'reset' && output.muted > 1) output.muted = 0
    output.reply(name === 'quit' ? '+OK\r\n' : '+RESET\r\n')
    if (name === 'quit') return this.talk.close({ reason: 'client', trouble: '' })
    // The shards would lose sight of it, but it stays the receiver of invalidations.
    if (state.isBound)
      return this.talk.close({ reason: 'state', trouble: 'RESET after tracking with REDIRECT' })
    legs.dropAll()
    state.apply(settingOf(args))
    this.subscriptions.clear()
    this.transaction.clear()
  }
}

function isFinal(entry: CommandEntry | null): boolean {
  return entry?.route === 'quit' || entry?.name === 'reset'
}

/** For how many keys the shards would send lists. */
function gatheredKeys(entry: CommandEntry | null, { argc }: Args): number {
  if (entry?.route === 'split:order') return argc - 1
  return entry?.route === 'slots:concat' ? Number.POSITIVE_INFINITY : 0
}

/** Whether a gathering needs a shard that is down. */
function wouldStall(map: SlotMap, entry: CommandEntry, args: Args): boolean {
  if (map.owners.every(({ isWell }) => isWell)) return false
  const keys = keysOf(entry, args)
  return keys.length === 0 || keys.some(i => !map.owner(slotOfArgument(args, i))?.isWell)
}

function plainSlotOf(entry: CommandEntry | null, args: Args): number {
  switch (entry?.route ?? 'any') {
    case 'keys':
      return slotOfKeys(entry!, args)
    case 'any':
    case 'query:any':
      return ANY_SLOT
    case 'first':
    case 'query:first':
      return 0
    case 'channel':
      return slotOfArgument(args, 1)
    case 'cursor':
      return routedCursor(args) % SLOT_COUNT
    default:
      return args.argc === 2 && entry!.route!.startsWith('split') ? slotOfArgument(args, 1) : ERRAND
  }
}

/** Libraries ask for CLUSTER to find out whether they should route requests themselves. */
function aboutOneNode({ name }: CommandEntry): string {
  const advice = `'${name}' is about one node. Send it to that; INFO CLUSTER lists the primaries`
  return name.startsWith('cluster')
    ? `ERR This instance has cluster support disabled: ${advice}`
    : `ERR ${advice}`
}
