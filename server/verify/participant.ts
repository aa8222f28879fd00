/**
 * What each member does in a check, the primary too: it tallies its data as it is at the order, in a snapshot
 * that gives way to any other, and keeps the verdict.
 */
import type { Client } from '../../shared/client/client.ts'
import { BY_REPAIR } from '../../shared/replication/verification.ts'
import { DIGEST_VERSION, digestForm } from '../digest/digest-image.ts'
import { type Sums, Tally } from '../digest/tally.ts'
import { Snapshot } from '../keyspace/snapshot/snapshot.ts'
import { walkSlice } from '../persistence/rdb-start.ts'
import { Rank, type Walker } from '../persistence/snapshot-queue.ts'
import {
  type Difference,
  type EndOrder,
  type Order,
  OTHER_SNAPSHOT,
  type Report,
  type TallyOrder,
} from './messages.ts'
import type { VerifyParts } from './parts.ts'

/** Between the slices of a tally that is not urgent. */
const PAUSE_MS = 5
/** It makes no pauses while it keeps more memory than this from being freed. */
const HELD_MAX = 16 * 2 ** 20
/** While it waits in the queue, routine walks do not begin. */
const PLACEHOLDER: Walker = { rank: Rank.asked }

interface Walk {
  readonly order: TallyOrder
  readonly tally: Tally
  readonly snapshot: Snapshot
  /** Our primary, or null if the order is our own. */
  readonly from: Client | null
  tell(sums: Sums | null, refusal: string | null): void
}

export class Participant {
  difference: Difference | null = null
  private readonly parts: VerifyParts
  private readonly wake: () => void
  private walk: Walk | null = null
  /** The last check that has seen all of the present data. */
  private seenBy = ''
  /** The full syncs that it had given when it was first found to differ. */
  private copies = 0

  constructor(parts: VerifyParts) {
    this.parts = parts
    this.wake = parts.background.add({ slice: budgetUs => this.slice(budgetUs) })
  }

  /** See `MemberOutcome.hasSpread`. */
  get hasSpread(): boolean {
    return this.difference !== null && this.parts.replication.primary.copies > this.copies
  }

  /** Must be called when the data is that of the order's offset. */
  obey(order: Order, send: (report: Report) => void): void {
    this.stop()
    if (order.does === 'tally') this.begin(order, send)
    else if (order.check !== this.seenBy) return
    else if (order.does === 'end') this.takeVerdict(order)
    else if (order.runId === this.parts.server.runId && this.difference !== null) this.repair()
  }

  /** A full sync has replaced the data. */
  forget(): void {
    this.stop()
    this.seenBy = ''
    this.note(null)
  }

  private note(difference: Difference | null): void {
    this.difference = difference
    this.parts.server.divergence.isOutvoted = difference?.isOutvoted === true && !this.mayDiffer
  }

  /** Whether the operator has let this replica have data of its own. */
  private get mayDiffer(): boolean {
    const { keyspace, settings, skippedKeys } = this.parts.server
    const hasOwn = !settings.replicaReadOnly || !settings.replicaIgnoreMaxmemory || skippedKeys > 0
    return keyspace.state.isReplica && hasOwn
  }

  tick(): void {
    if (this.walk?.order.isUrgent) this.holdRoutineWalks()
  }

  /** For two seconds. A new place each time never becomes overdue, and so never outranks a sync. */
  private holdRoutineWalks(): void {
    this.parts.snapshots.leave(PLACEHOLDER)
    this.parts.snapshots.admits(PLACEHOLDER)
  }

  /** The check that this server has led is over. By now it may be tallying for another primary. */
  stopOwn(): void {
    if (this.walk?.from === null) this.stop()
  }

  private stop(): void {
    this.walk?.snapshot.stop()
    this.walk = null
  }

  private begin(order: TallyOrder, send: (report: Report) => void): void {
    const { replication, server } = this.parts
    const { check, round } = order
    const tell: Walk['tell'] = (sums, refusal) => send({ check, round, runId: server.runId, sums, refusal })
    const refusal = this.refusalOf(order)
    if (order.isUrgent) this.holdRoutineWalks()
    tell(null, refusal)
    if (refusal !== null) return
    if (this.difference === null && order.scope.depth === 0) this.copies = replication.primary.copies
    const tally = new Tally(order.scope)
    tally.addLibraries(server.scripts.functions().codes())
    const snapshot = new Snapshot(server.keyspace, digestForm(tally, order.now), 'noeviction')
    snapshot.giveWayWith(() => this.end(null, OTHER_SNAPSHOT))
    this.walk = { order, tally, snapshot, from: replication.link.client, tell }
    this.wake()
  }

  private refusalOf({ version, isAsked }: TallyOrder): string | null {
    const { keyspace } = this.parts.server
    if (version !== DIGEST_VERSION) return 'its release makes other digests'
    if (this.mayDiffer && !isAsked) return 'its directives let its data differ'
    return keyspace.snapshotRunning ? OTHER_SNAPSHOT : null
  }

  private slice(budgetUs: number): boolean {
    const { replication, server, after } = this.parts
    if (this.walk?.from !== replication.link.client) this.stop()
    if (this.walk === null) return false
    const { order, snapshot, tally } = this.walk
    const state = walkSlice(server, snapshot, () => snapshot.error === null, budgetUs)
    if (state === 'done') this.end(tally.sums, null)
    else if (state === 'full') this.end(null, 'it has no memory for copies of the values that change')
    else if (order.isUrgent || server.keyspace.held() > HELD_MAX) return true
    else after(PAUSE_MS, this.wake)
    return false
  }

  private end(sums: Sums | null, refusal: string | null): void {
    const { order, from, tell } = this.walk!
    this.stop()
    if (sums !== null && order.scope.depth === 0) this.seenBy = order.check
    if (from === this.parts.replication.link.client) tell(sums, refusal)
  }

  private takeVerdict({ verdicts }: EndOrder): void {
    const { logger, runId } = this.parts.server
    const difference = verdicts.find(each => each.runId === runId)?.difference
    if (difference === undefined) return
    if (difference !== null)
      logger.warning(`The data of this server differs: ${difference.detail}. Run "holdfast verify".`)
    else if (this.difference !== null)
      logger.notice('The data of this server equals that of the others again.')
    this.note(difference)
  }

  /** After this turn: the link must not end while it applies the order. */
  private repair(): void {
    const { replication, server, after } = this.parts
    const { client } = replication.link
    after(0, () => {
      if (replication.link.client !== client) return
      server.logger.warning('An operator has asked to replace the data of this replica, which differs.')
      server.divergence.begin(BY_REPAIR)
      replication.link.suspend()
    })
  }
}
