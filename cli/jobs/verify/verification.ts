/**
 * Has the primary of a group lead a check, and repairs what differs. Each step of a repair rests on a check
 * of its own, and the last check decides the result.
 */
import { reports } from '../../../shared/health/process.ts'
import type { Outcome, Progress } from '../../../shared/replication/verification.ts'
import type { Info } from '../../core/connect/info.ts'
import { Declined, type Questioner } from '../../core/connect/questioner.ts'
import { Session } from '../../core/connect/session.ts'
import type { Server } from '../../core/deployment/model.ts'
import { attempt, Refused, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { nowMs, sleep } from '../../core/io/ports.ts'
import { warn } from '../../core/output/output.ts'
import { type Compared, type Comparison, comparisonOf, obstacleOf, SPREAD } from './comparison.ts'
import type { Group } from './groups.ts'

export interface Verified extends Comparison {
  readonly name: string
  /** As they were before their repair. */
  readonly repaired: readonly Compared[]
  /** Why the check or the repair has ended early. */
  readonly error: string | null
}

const POLL_MS = 100
/** The primary makes two attempts in this time. */
const HANDOVER_MS = 30_000
/** They outlast a usual failover. */
const RETRIES_MS = [500, 1000, 2000, 4000]
/** A standby finds a new primary within this time. It may also be away for days. */
const STANDBY_LINKS_MS = 3000

export class Verification {
  private readonly group: Group
  private readonly deadline: number
  private servers: readonly Server[] = []
  private comparison = comparisonOf([], null)
  private readonly repaired: Compared[] = []

  constructor(group: Group, waitMs: number) {
    this.group = group
    this.deadline = nowMs() + waitMs
  }

  async run(repairs: boolean): Promise<Verified> {
    const failure = await attempt(repairs ? this.repairAll() : this.compare())
    const error = failure instanceof Mistake ? failure.message : null
    return { name: this.group.name, ...this.comparison, repaired: this.repaired, error }
  }

  private async compare(): Promise<void> {
    const linkedBy = nowMs() + STANDBY_LINKS_MS
    for (const pauseMs of [...RETRIES_MS, null]) {
      const isEarly = nowMs() < linkedBy
      const outcome = await attempt(this.check())
      const hasFailed = outcome instanceof Mistake
      this.comparison = comparisonOf(this.servers, hasFailed ? null : outcome)
      const isLast = pauseMs === null || outcome instanceof Refused || nowMs() > this.deadline
      if (hasFailed && isLast) throw outcome
      const lacksStandby = this.comparison.members.some(each => each.role === 'standby' && each.runId === '')
      const isLinking = this.isAnyLinking() || (isEarly && lacksStandby)
      if (isLast || !(hasFailed || outcome.wasDisturbed || isLinking)) return
      await sleep(pauseMs)
    }
  }

  /** Whether a server runs that only lacks its link, as just after a failover. */
  private isAnyLinking(): boolean {
    return this.servers.some(
      (server, at) =>
        this.comparison.members[at]!.state === 'absent' &&
        obstacleOf(server) === null &&
        !server.info!.link?.isUp,
    )
  }

  /** A member that drops out of sight between two checks still counts. */
  private async look(): Promise<void> {
    const found = await this.group.look()
    const isFound = (old: Server): boolean =>
      found.some(each => each.where === old.where || each.info?.runId === (old.info?.runId ?? ''))
    const unlinked = (old: Server): Server => ({ ...old, info: old.info && { ...old.info, link: null } })
    this.servers = [...found, ...this.servers.filter(old => !isFound(old)).map(unlinked)]
  }

  private async check(): Promise<Outcome> {
    await this.look()
    const primary = this.servers[0]!
    if (primary.info === null) throw primary.answer
    const obstacle = obstacleOf(primary)
    if (obstacle !== null) throw new Refused(`The primary ${primary.where} cannot lead a check: ${obstacle}.`)
    const outcome = await this.withPrimary(async session => {
      for (const number = await ask(session, 'BEGIN', ''); ;) {
        const progress: Progress = JSON.parse(await ask(session, 'RESULT', number))
        if ('members' in progress) return progress
        if ('failure' in progress)
          throw new Mistake(`${session.where} gave up the check: ${progress.failure}.`)
        await this.pause(progress.waitsFor)
      }
    })
    // The address may be that of a proxy.
    if (outcome.members[0]!.runId !== primary.info.runId) throw new Mistake('The primary has changed.')
    return outcome
  }

  private async repairAll(): Promise<void> {
    await this.compare()
    for (let hasHandedOver = false; this.comparison.result === 'different';) {
      const odd = this.comparison.members.find(({ state }) => state === 'differs')
      if (odd === undefined && this.comparison.members[0]!.hasSpread) throw new Mistake(SPREAD)
      if (odd === undefined)
        throw new Mistake(
          'A repair needs a majority of the members that agrees. Write the keys again on the primary.',
        )
      if (this.repaired.some(({ runId }) => runId === odd.runId))
        throw new Mistake(`${odd.address} differs again after its full sync.`)
      // Another repair may have begun since the look before the check.
      const syncing = (await this.group.look()).find(({ info }) => info?.hasDiverged)
      if (syncing !== undefined)
        throw new Mistake(`${syncing.where} must complete its full sync before another repair.`)
      if (odd.role !== 'primary') await this.resync(odd)
      else if (hasHandedOver) throw new Mistake(`The new primary ${odd.address} differs too.`)
      else await this.awaitHandover(odd)
      hasHandedOver ||= odd.role === 'primary'
      await this.compare()
    }
  }

  /** A full sync from this primary would spread its data. It hands over by itself, if it can. */
  private async awaitHandover({ address, runId }: Compared): Promise<void> {
    warn(`The primary ${address} differs from the majority, and hands over.`)
    for (const latest = nowMs() + HANDOVER_MS; nowMs() < latest; await this.pause('the handover')) {
      const found = await attempt(this.group.look())
      const info = found instanceof Mistake ? null : found[0]!.info
      if (info?.role === 'primary' && info.runId !== runId) return
    }
    throw new Mistake(
      `The primary ${address} has not handed over; promote a member of the majority, and repeat this.`,
    )
  }

  private async resync(odd: Compared): Promise<void> {
    const order = `${this.comparison.check} ${odd.runId}`
    const orderedAt = await attempt(this.withPrimary(session => ask(session, 'REPAIR', order)))
    if (orderedAt instanceof Refused) throw orderedAt
    if (orderedAt instanceof Mistake)
      return this.pause(`a repair to begin (${orderedAt.message})`, 10 * POLL_MS)
    warn(`${odd.address} differs from the majority, and makes a full sync.`)
    await (odd.role === 'standby' ? this.awaitStandby(odd) : this.awaitReplica(odd, Number(orderedAt)))
    this.repaired.push(odd)
  }

  /** The other site may be out of our reach. */
  private awaitStandby({ address }: Compared): Promise<void> {
    return this.withPrimary(async session => {
      while ((await ask(session, 'REPAIRING', '')) === '1') await this.pause(`the full sync of ${address}`)
    })
  }

  private async awaitReplica(odd: Compared, orderedAt: number): Promise<void> {
    const { address } = this.servers.find(({ where }) => where === odd.address) ?? {}
    if (address === undefined)
      throw new Mistake(`${odd.address} cannot be watched; verify again after its sync.`)
    // Its verdict has reached it when the order has.
    const isDone = (info: Info): boolean =>
      info.link?.isUp === true && info.appliedOffset >= orderedAt && !reports(info.raw, 'data-differs')
    await Session.with(address, 'server', this.group.target, async session => {
      while (!isDone(await session.info())) await this.pause(`the full sync of ${odd.address}`)
    })
  }

  private withPrimary<T>(use: (session: Questioner) => Promise<T>): Promise<T> {
    return Session.with(this.servers[0]!.address, 'server', this.group.target, use)
  }

  private async pause(waitsFor: string, ms = POLL_MS): Promise<void> {
    if (nowMs() > this.deadline)
      throw new Mistake(`The time of --wait is over, while waiting for ${waitsFor}.`)
    await sleep(ms)
  }
}

/** @throws Refused if another try is of no use */
async function ask(session: Questioner, verb: string, argument: string): Promise<string> {
  const reply = await session.request<Buffer | number>(['REPLCONF', `VERIFY-${verb}`, argument], true)
  if (!(reply instanceof Declined))
    return typeof reply === 'number' ? String(reply) : reply.toString('latin1')
  const message = sentence(`${session.where} refused: ${reply.text}`)
  throw /^(ERR|NOPERM|NOAUTH) /.test(reply.text) ? new Refused(message) : new Mistake(message)
}
