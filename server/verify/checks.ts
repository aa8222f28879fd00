/**
 * The checks of a server, one at a time, and the repairs that follow from them. This code is loaded for the
 * first one.
 */
import {
  haveDifferentData,
  majorityOf,
  type Outcome,
  type Progress,
} from '../../shared/replication/verification.ts'
import { encodeRequest } from '../../shared/resp/request.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import { runTask, type Task } from '../scheduler/task.ts'
import { Abandoned, Check } from './check.ts'
import { type Order, readOrder, readReport } from './messages.ts'
import { logOrder, mayOrder, replicasOf } from './orders.ts'
import { Participant } from './participant.ts'
import type { VerifyParts } from './parts.ts'

export class Checks {
  readonly participant: Participant
  /** Of the last check that this server has led, and when that ended, ms since 1970. */
  status: 'none' | 'equal' | 'different' | 'incomplete' = 'none'
  endedAt = 0
  /** Whether the last check that it knows of has to be repeated soon. */
  isInDoubt = true
  private readonly parts: VerifyParts
  private running: Check | null = null
  /** The numbers of the last check that has begun, and that an operator has asked for. */
  private begun = 0
  private asked = 0
  private last: { readonly number: number; readonly result: Progress } | null = null
  /** The last check, until it has led to a repair. */
  private grounds: { readonly check: Check; readonly outcome: Outcome } | null = null
  /** The link of the last server that was told to repair, and the offset of that order. */
  private repairing: { readonly peer: ReplicaPeer; readonly offset: number } | null = null

  constructor(parts: VerifyParts) {
    this.parts = parts
    this.participant = new Participant(parts)
  }

  get isRunning(): boolean {
    return this.running !== null
  }

  /** Returns the number of a check that begins after this call. Operators who wait share the next one. */
  ask(): number {
    this.asked = this.begun + 1
    if (this.running === null) this.begin()
    else if (!this.running.isAsked) this.running.isSuperseded = true
    return this.asked
  }

  begin(): void {
    runTask(this.run(++this.begun))
  }

  /** Of that check or a later one; null if nobody has asked for it. */
  progressOf(number: number): Progress | null {
    if (!(number > 0 && number <= this.asked)) return null
    const { last, running } = this
    return last !== null && last.number >= number ? last.result : { waitsFor: running!.waitsFor }
  }

  /** From our primary, at its place in the log. */
  takeOrder(json: string): void {
    const order = readOrder(json)
    if (order === null) return
    const { link, replicationLog, wiring } = this.parts.replication
    if (order.does === 'repair') wiring.repairOrderedAt = replicationLog.end
    this.isInDoubt = !clearsAll(order)
    this.participant.obey(order, report =>
      link.send(encodeRequest(['REPLCONF', 'ACK', JSON.stringify(report)])),
    )
  }

  takeReport(peer: ReplicaPeer, json: string): void {
    const report = this.running && readReport(json)
    if (report !== null) this.running!.hear(peer, report)
  }

  /** Whether the last check that this server has led has found that replica outside the majority. */
  isOutvoted(peer: ReplicaPeer): boolean {
    if (this.grounds === null) return false
    const { check, outcome } = this.grounds
    const group = outcome.members[check.seats.findIndex(seat => seat.peer === peer)]?.group ?? null
    return group !== null && group !== majorityOf(outcome.members)
  }

  /** Orders a replica to replace its data by ours. Returns null, or the error. */
  repair(id: string, runId: string): string | null {
    const { grounds, parts } = this
    if (grounds?.check.id !== id) return 'TRYAGAIN Another check or a repair has followed that check'
    const { members } = grounds.outcome
    const majority = majorityOf(members)
    const group = members.find(each => each.runId === runId)?.group ?? null
    if (majority === null || members[0]!.group !== majority) return 'ERR No majority agrees with this primary'
    if (group === null || group === majority) return 'ERR That check has found no difference on that server'
    const { seats } = grounds.check
    const odd = seats.find(seat => seat.runId === runId)!.peer!
    // The active site does not depend on its standby.
    const matters = (peer: ReplicaPeer | null): boolean => odd.isStandby || !peer?.isStandby
    const syncing = replicasOf(parts).filter(peer => peer.state !== 'online' || peer.ackOffset <= 0)
    if (syncing.some(matters) || seats.some(seat => matters(seat.peer) && !seat.isLinked))
      return 'TRYAGAIN A replica has lost its link, or is in a full sync'
    if (!mayOrder(parts)) return 'TRYAGAIN This server takes no writes now'
    const needed = parts.server.settings.minReplicasToWrite
    if (!odd.isStandby && needed > 0 && parts.replication.goodReplicas() <= needed)
      return 'ERR Writes would fail during the repair; lower min-replicas-to-write first'
    if (this.running !== null) return 'TRYAGAIN Another check is running'
    this.grounds = null
    logOrder(parts, { does: 'repair', check: id, runId })
    this.repairing = { peer: odd, offset: parts.server.replicationLog.end }
    parts.replication.wiring.repairOrderedAt = this.repairing.offset
    return null
  }

  /** Whether the standby's server that was told to repair has yet to follow again. */
  get isRepairing(): boolean {
    const { parts, repairing } = this
    if (!repairing?.peer.isStandby || parts.replication.isReplica()) return false
    const { offset, peer } = repairing
    return !replicasOf(parts).some(
      each => each !== peer && each.memberId === peer.memberId && each.ackOffset >= offset,
    )
  }

  private *run(number: number): Task {
    const { keyspace, logger } = this.parts.server
    const check = new Check(this.parts, this.participant, number, number === this.asked)
    this.running = check
    this.isInDoubt = true
    try {
      const outcome = yield* check.run()
      const { members, offset } = outcome
      const absent = members.filter(({ group }) => group === null)
      const isComplete = absent.length === 0 && members.length > 1
      this.status = haveDifferentData(members) ? 'different' : isComplete ? 'equal' : 'incomplete'
      this.last = { number, result: outcome }
      this.grounds = { check, outcome }
      // A replica that is here and cannot take part will be no different in an hour.
      const isAnyAway = outcome.wasDisturbed || members.length > check.seats.length
      this.isInDoubt = isAnyAway || this.status === 'different'
      const gaps = absent.map(({ address, reason }) => ` Without ${address || 'this server'}: ${reason}.`)
      logger.notice(
        `The members have compared their data at offset ${offset}: ${this.status}.${gaps.join('')}`,
      )
    } catch (error) {
      if (!(error instanceof Abandoned)) throw error
      this.participant.stopOwn()
      this.status = 'incomplete'
      this.last = { number, result: { failure: error.message } }
      logger.notice(`The comparison of the members' data was given up: ${error.message}.`)
    }
    this.endedAt = keyspace.state.now
    this.running = null
    if (this.asked > number) this.begin()
  }
}

function clearsAll(order: Order): boolean {
  return order.does === 'end' && order.verdicts.length > 0 && order.verdicts.every(each => !each.difference)
}
