/**
 * The step that is being taken: its time, its actions, and the member's state with its saves. Facts are read
 * and never changed here, and they show an action only in a later step.
 */
import { assert } from '../../../shared/bytes/assert.ts'
import type { Address } from '../../peers/address.ts'
import type { Request } from '../messages.ts'
import type { Member, SyncSet } from '../sync-set.ts'
import type { Action, Ask, Link, Sequel } from './events.ts'
import { type MemberState, needsFile } from './member-state.ts'

/** What every part may read. Each declares what else it needs. */
export interface ServerFacts {
  readonly log: { readonly end: number; readonly committed: number }
  readonly history: { readonly id: string; readonly known: boolean }
  /** The host is '' unless this server announces one. */
  ownAddress(): Address
  isReplica(): boolean
  isLoading(): boolean
  link(address: Address): Link
}

const NONE: readonly Action[] = []

export class Context<Facts = unknown> {
  readonly facts: Facts & ServerFacts
  readonly callers: Callers = new Callers(this)
  /** Draws the consequences of a change of the set, the role or the lease. */
  readonly changed: () => void
  /** Monotonic ms. */
  now = 0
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

  constructor(facts: Facts & ServerFacts, state: MemberState, changed: () => void) {
    this.facts = facts
    this.state = state
    this.saved = state
    this.changed = changed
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
    return { id: this.state.id, ...this.facts.ownAddress() }
  }

  /** Whether that is our entry in the set, as far as we can tell. */
  isSelf({ id, host, port }: Member): boolean {
    const me = this.self
    return id === me.id && port === me.port && host === (me.host || this.seenAs || host)
  }

  linksTo(addresses: readonly Address[]): Set<Link> {
    return new Set(addresses.map(address => this.facts.link(address)))
  }

  isIdle(link: Link): boolean {
    return link.idle && !this.actions?.some(action => action.type === 'ask' && action.link === link)
  }

  ask(link: Link, request: Request, purpose: Ask['purpose'], round: object | null = null): void {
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
