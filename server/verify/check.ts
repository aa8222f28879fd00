/**
 * One comparison, as the primary leads it. In a round, all members tally their data at one offset. The first
 * complete round decides who agrees with whom; later ones only look for the names of the keys that differ.
 * Sums of different rounds are never compared, so whatever interrupts a check cannot make a difference.
 */
import {
  type DifferingKey,
  type MemberOutcome,
  majorityOf,
  type Outcome,
} from '../../shared/replication/verification.ts'
import { DIGEST_VERSION } from '../digest/digest-image.ts'
import {
  ALL_KEYS,
  DEPTH_MAX,
  differingKeys,
  differingPrefixes,
  PREFIXES_MAX,
  type Scope,
} from '../digest/tally.ts'
import { nameOf } from '../peers/address.ts'
import { confirmsWrites } from '../quorum/status.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import { type Task, waitFor } from '../scheduler/task.ts'
import { type Order, OTHER_SNAPSHOT, type Report } from './messages.ts'
import { hasLeft, logOrder, mayOrder, replicasOf, standbysOf } from './orders.ts'
import type { Participant } from './participant.ts'
import type { VerifyParts } from './parts.ts'
import { Seat } from './seat.ts'
import { verdictsOf } from './verdicts.ts'

const POLL_MS = 20
/** For how long a pause or a lack of a quorum is waited out. */
const WRITABLE_MS = 5000
/** Less than the time for which a member holds back its routine walks. */
const RETRY_MS = 1000
/** From so many interrupted rounds on, a check is urgent; and goes on without the members that are busy. */
const INTERRUPTIONS = { urgent: 3, most: 60 }
/** For each member. */
const NAMED_MAX = 20

/** Ends a check without an outcome. */
export class Abandoned extends Error {}

export class Check {
  readonly id: string
  readonly isAsked: boolean
  /** The primary's is the first. */
  seats: Seat[] = []
  waitsFor = 'its turn'
  /** Set to end it. */
  isSuperseded = false
  private readonly parts: VerifyParts
  private readonly own: Participant
  private readonly history: string
  private round = 0
  private offset = 0
  private interruptions = 0

  constructor(parts: VerifyParts, own: Participant, number: number, isAsked: boolean) {
    this.id = `${parts.server.runId}-${number}`
    this.isAsked = isAsked
    this.parts = parts
    this.own = own
    this.history = parts.replication.history.id
  }

  /** @param peer null for the primary itself */
  hear(peer: ReplicaPeer | null, report: Report): void {
    if (report.check === this.id && report.round === this.round)
      this.seats.find(seat => seat.peer === peer)?.hear(report)
  }

  /** @throws Abandoned */
  *run(): Task<Outcome> {
    yield* this.sleep(0)
    const peers = replicasOf(this.parts).filter(peer => !hasLeft(this.parts, peer))
    const seats = [null, ...peers].map(peer => new Seat(this.parts, peer))
    this.seats = seats
    const absent = this.absentMembers()
    yield* this.tally(ALL_KEYS)
    const totals = seats.map(({ sums }) => sums?.buckets.join())
    const present = seats.map(({ address, peer, runId, reason, sums }, at) => {
      const group = sums === null ? null : totals.indexOf(totals[at])
      const hasSpread = (peer === null && this.own.hasSpread) || undefined
      const keys = sums?.keys ?? null
      return { address, isStandby: peer?.isStandby, hasSpread, runId, group, reason, keys }
    })
    const { id, offset } = this
    const wasDisturbed = seats.some(seat => seat.isDisturbed)
    // A group has the number of its first seat.
    const reference = majorityOf([...present, ...absent]) ?? present.findIndex(each => each.group !== null)
    const odd = seats.filter(({ sums }, at) => sums !== null && present[at]!.group !== reference)
    const named = new Map<Seat, DifferingKey[]>()
    const hasMore = odd.length > 0 && (yield* this.nameKeys(seats[reference]!, odd, named))
    const members = present.map((each, at) => ({ ...each, differences: named.get(seats[at]!) ?? [] }))
    const outcome = { id, offset, members: [...members, ...absent], hasMore, wasDisturbed }
    yield* this.untilWritable()
    this.order({ does: 'end', check: id, verdicts: verdictsOf(outcome) })
    return outcome
  }

  /** Those of the sync set and of the standby that do not follow us now. */
  private absentMembers(): MemberOutcome[] {
    const { quorum } = this.parts
    const reason = 'it has no link to the primary'
    const own = (quorum.state === 'off' ? [] : quorum.status().members)
      .filter(each => !confirmsWrites(each))
      .map(each => ({ address: nameOf(each) }))
    return [...own, ...standbysOf(this.parts).map(each => ({ address: nameOf(each), isStandby: true }))]
      .filter(({ address }) => !this.seats.some(seat => seat.address === address))
      .map(each => ({ ...each, runId: '', group: null, reason, keys: null, differences: [] }))
  }

  /** Fills `named`; returns whether other keys may differ too. */
  private *nameKeys(reference: Seat, odd: readonly Seat[], named: Map<Seat, DifferingKey[]>): Task<boolean> {
    const seats = [reference, ...odd]
    let hasMore = false
    for (let scope = ALL_KEYS; seats.some(({ sums }) => sums!.listed === null);) {
      const found = odd.map(({ sums }) => differingPrefixes(scope, reference.sums!, sums!))
      const share = Math.floor(PREFIXES_MAX / odd.length)
      const prefixes = [...new Set(found.flatMap(each => each.slice(0, share)))]
      if (prefixes.length === 0 || scope.depth === DEPTH_MAX) return true
      hasMore ||= found.some(each => each.length > share)
      scope = { depth: scope.depth + 1, prefixes }
      yield* this.tally(scope)
      if (seats.some(({ sums }) => sums === null)) return true
    }
    for (const seat of odd) {
      const keys = differingKeys(reference.sums!, seat.sums!)
      hasMore ||= keys.length === 0 || keys.length > NAMED_MAX
      named.set(seat, keys.slice(0, NAMED_MAX))
    }
    return hasMore
  }

  /** Makes rounds, until each seat has its sums or a reason. */
  private *tally(scope: Scope): Task {
    const { id: check, isAsked, seats } = this
    const { keyspace, replicationLog } = this.parts.server
    const names = (some: Seat[]): string => some.map(({ address }) => address || 'the primary').join(', ')
    const busy = (): Seat[] =>
      this.interruptions < INTERRUPTIONS.most ? seats.filter(({ reason }) => reason === OTHER_SNAPSHOT) : []
    for (;;) {
      yield* this.untilWritable()
      const isUrgent = isAsked || this.interruptions >= INTERRUPTIONS.urgent
      const [round, version, { now }] = [++this.round, DIGEST_VERSION, keyspace.state]
      for (const seat of seats) seat.expect()
      this.order({ does: 'tally', check, round, version, scope, now, isAsked, isUrgent })
      this.offset = replicationLog.end
      while (busy().length === 0) {
        const awaited = seats.filter(seat => seat.isAwaited(this.offset))
        if (awaited.length === 0) return
        this.waitsFor = `the digests of ${names(awaited)}`
        yield* this.sleep(POLL_MS)
      }
      this.waitsFor = `a save, rewrite or sync of ${names(busy())}`
      this.interruptions++
      if (mayOrder(this.parts)) this.order({ does: 'end', check, verdicts: [] })
      yield* this.sleep(RETRY_MS)
    }
  }

  private order(order: Order): void {
    logOrder(this.parts, order)
    this.own.obey(order, report => this.hear(null, report))
  }

  private *untilWritable(): Task {
    for (const until = this.parts.now() + WRITABLE_MS; !mayOrder(this.parts); yield* this.sleep(POLL_MS)) {
      this.waitsFor = 'the primary to take writes'
      if (this.parts.now() > until) throw new Abandoned('the primary takes no writes')
    }
  }

  private *sleep(ms: number): Task {
    const { after, replication } = this.parts
    yield* waitFor(resume => after(ms, resume))
    if (this.isSuperseded) throw new Abandoned('another check has taken its place')
    if (replication.isReplica() || replication.history.id !== this.history)
      throw new Abandoned('the primary has changed')
  }
}
