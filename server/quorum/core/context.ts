/**
 * What all parts of the core share: the facts and the actions of the current step, this member's state with
 * its saves, and the links to the other members.
 */

import { assert } from '../../../shared/bytes/assert.ts'
import type { Random } from '../../../shared/ports/random.ts'
import { type Address, nameOf } from '../../peers/address.ts'
import type { Request } from '../messages.ts'
import type { Member, SyncSet } from '../sync-set.ts'
import type { Action, Ask, Link, Sequel } from './events.ts'
import type { Facts, Setting } from './facts.ts'
import { type MemberState, needsFile } from './member-state.ts'

const NONE: readonly Action[] = []

export class Context {
  facts: Facts
  readonly random: Pick<Random, 'below' | 'hex'>
  /** By the name of the address. */
  readonly links = new Map<string, Link>()
  readonly callers: Callers = new Callers(this)
  /** Call it after a change of the set, the role or the lease. */
  readonly changed: () => void
  /** Our own host, as the first member that answered us has seen it; '' before that. */
  seenAs = ''
  /**
   * Decisions go by `state`, which changes at once. `saved` is what this process has last written to disk.
   * Nothing is promised to another server before it is in both.
   */
  state: MemberState
  saved: MemberState
  /** Why the last save has failed, or null. */
  failure: string | null = null
  private saving: MemberState | null = null
  /** When that save began, and how long all earlier ones took. */
  private savingSince = 0
  private savedForMs = 0
  /** The events that wait for the running save, and those that wait for the one after it. */
  private awaiting: Sequel[] = []
  private awaitingNext: Sequel[] = []
  private actions: Action[] | null = null

  constructor(facts: Facts, state: MemberState, random: Context['random'], changed: () => void) {
    this.facts = facts
    this.random = random
    this.state = state
    this.saved = state
    this.changed = changed
  }

  get now(): number {
    return this.facts.now
  }

  get setting(): Setting {
    return this.facts.setting
  }

  emit(action: Action): void {
    if (this.actions === null) this.actions = [action]
    else this.actions.push(action)
  }

  /** Ends the step. */
  take(): readonly Action[] {
    const { actions } = this
    this.actions = null
    return actions ?? NONE
  }

  log(level: 'notice' | 'warning', text: string): void {
    this.emit({ type: 'log', level, text: `Quorum: ${text}` })
  }

  // Saving --------------------------------------------------------------------------------------------------

  get isSaving(): boolean {
    return this.saving !== null
  }

  /**
   * A clock that stands still during a save, for timeouts on which no safety depends. While our disk is slow,
   * the other members' disks are likely to be slow too, and an election that timed out would never finish.
   */
  get patientNow(): number {
    return (this.saving === null ? this.now : this.savingSince) - this.savedForMs
  }

  save(changes: Partial<MemberState>): void {
    const before = this.state
    const state = { ...before, ...changes }
    assert(state.set?.id !== before.set?.id || state.epoch >= before.epoch, 'no promise is taken back')
    this.state = state
    if (this.saving === null) this.beginSave()
  }

  /** Feeds the event back once the actions so far are performed, and saving the present state has ended. */
  whenSaved(event: Sequel): void {
    if (this.saving === null) this.emit({ type: 'next', event })
    else if (this.saving === this.state) this.awaiting.push(event)
    else this.awaitingNext.push(event)
  }

  /**
   * Forgets the answers for a closed connection. While a disk hangs, the other members keep reconnecting and
   * asking again, and the waiting answers would pile up.
   */
  dropAnswers(connection: number): void {
    const isWanted = (event: Sequel): boolean =>
      event.type !== 'answer' || event.asked.connection !== connection
    this.awaiting = this.awaiting.filter(isWanted)
    this.awaitingNext = this.awaitingNext.filter(isWanted)
  }

  endSave(failure: string | null): void {
    const { awaiting, saving } = this
    assert(saving !== null, 'only a save that has begun ends')
    if (failure === null) this.saved = saving
    this.failure = failure
    this.savedForMs += this.now - this.savingSince
    this.saving = null
    this.awaiting = this.awaitingNext
    this.awaitingNext = []
    for (const event of awaiting) this.emit({ type: 'next', event })
    if (saving !== this.state) this.beginSave()
  }

  private beginSave(): void {
    this.saving = this.state
    this.savingSince = this.now
    if (!needsFile(this.state)) this.endSave(null)
    else this.emit({ type: 'save', state: this.state })
  }

  // Requests ------------------------------------------------------------------------------------------------

  /** This server as the sender of a request. */
  get self(): Member {
    return { id: this.state.id, ...this.setting.ownAddress }
  }

  /** Whether that is our entry in the set, as far as we can tell. */
  isSelf({ id, host, port }: Member): boolean {
    const me = this.self
    return id === me.id && port === me.port && host === (me.host || this.seenAs || host)
  }

  link({ host, port }: Address): Link {
    const address = { host, port }
    return this.links.getOrInsert(nameOf(address), { address, unanswered: 0, failure: null })
  }

  linksTo(addresses: readonly Address[]): Set<Link> {
    return new Set(addresses.map(address => this.link(address)))
  }

  isIdle(link: Link): boolean {
    return link.unanswered === 0
  }

  ask(link: Link, request: Request, purpose: Ask['purpose'], round: object | null = null): void {
    link.unanswered++
    this.emit({ type: 'ask', link, request, purpose, round, sentAt: this.now })
  }
}

interface Caller {
  readonly member: Member
  /** The set that it belongs to. */
  readonly set: SyncSet | null
  readonly until: number
}

/** For how long we keep contacting a server that has sent us a request, ms. */
export const CALLER_MS = 3000
const CALLERS_MAX = 32

/**
 * Servers that we must contact although the set does not have their addresses: those that have asked to join
 * or have moved, and the members of an earlier generation.
 */
class Callers {
  private readonly byId = new Map<string, Caller>()
  private readonly clock: { readonly now: number }

  constructor(clock: { readonly now: number }) {
    this.clock = clock
  }

  add(member: Member, set: SyncSet | null, forMs = CALLER_MS): void {
    this.byId.delete(member.id)
    this.byId.set(member.id, { member, set, until: this.clock.now + forMs })
    if (this.byId.size > CALLERS_MAX) this.byId.delete(this.byId.keys().next().value!)
  }

  list(): Caller[] {
    for (const [id, { until }] of this.byId) if (this.clock.now >= until) this.byId.delete(id)
    return [...this.byId.values()]
  }

  members(): Member[] {
    return this.list().map(({ member }) => member)
  }
}
