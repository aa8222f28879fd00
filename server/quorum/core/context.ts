/** The step that is being taken: its facts, its actions, and the member's state with its saves. */

import { assert } from '../../../shared/bytes/assert.ts'
import type { Random } from '../../../shared/ports/random.ts'
import { type Address, nameOf } from '../../peers/address.ts'
import type { Request } from '../messages.ts'
import type { Member, SyncSet } from '../sync-set.ts'
import type { Action, Ask, Link, Sequel, Standing } from './events.ts'
import type { Facts, Setting } from './facts.ts'
import { type MemberState, needsFile } from './member-state.ts'

/** Where automatic founding (../automatic) has a say. A set that is founded from a record needs none. */
export interface Adapter {
  /** The set, the role or the lease may have changed. */
  changed(): void
  admits(set: SyncSet): boolean
  /** On the leader: a change that comes before any other; and the last word on each new version. */
  nextStage(statuses: readonly Standing[]): Partial<SyncSet> | null
  amend(set: SyncSet): SyncSet
}

const NONE: readonly Action[] = []

export class Context {
  facts: Facts
  adapter: Adapter | null = null
  readonly random: Pick<Random, 'below' | 'hex'>
  /** By the name of the address. */
  readonly links = new Map<string, Link>()
  readonly callers: Callers = new Callers(this)
  /** Draws the consequences of a change of the set, the role or the lease. */
  readonly changed: () => void
  /** The host that another member has first seen our requests come from; '' before that. */
  seenAs = ''
  /** Decisions go by `state`. What others rely on must also be in `saved`, which this process has written. */
  state: MemberState
  saved: MemberState
  /** Why the last save has failed, or null. */
  failure: string | null = null
  private saving: MemberState | null = null
  /** When that save began, and how long all earlier ones took. */
  private savingSince = 0
  private savedForMs = 0
  /** These wait for the save that is under way, and for the one after it. */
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
   * A clock that stands still during a save, for timeouts on which no safety depends. Requests wait for our
   * disk then, and those that we wait for are likely to wait for theirs.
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

  /** Goes on when the actions so far are performed, and saving the present state has succeeded or failed. */
  whenSaved(event: Sequel): void {
    if (this.saving === null) this.emit({ type: 'next', event })
    else if (this.saving === this.state) this.awaiting.push(event)
    else this.awaitingNext.push(event)
  }

  /** A disk may hang for days, in which others give up their requests and repeat them. */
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

/** For how long a server that has asked us is contacted, ms. */
export const CALLER_MS = 3000
const CALLERS_MAX = 32

/** Servers that have asked to join, and members of an earlier generation: the set lacks their addresses. */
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
