/*
 * A deployment with a record, which an operator founds and changes through faults. No second sync set may
 * serve unless the operator has accepted a loss, and it must end whole, with the voters as its sync set. Without
 * quorum writes it must only end whole.
 */
import { parseInfo } from '../../../cli/tools/connect/fields.ts'
import { byLatestData } from '../../../shared/replication/sync-set-summary.ts'
import { type Done, names, noteFault } from '../attempts.ts'
import { listAt } from '../checkers/data.ts'
import { count, type Tally } from '../checkers/excuses.ts'
import { difference, illness } from '../checkers/health.ts'
import { checkLists, costOf } from '../checkers/lists.ts'
import { Losses } from '../checkers/losses.ts'
import { demand, type Violation, violationOf } from '../checkers/violation.ts'
import { checkWriters } from '../checkers/writers.ts'
import { Damage } from '../quorum/damage.ts'
import { Deployment } from '../quorum/deployment.ts'
import { beginFault, cutOff } from '../quorum/faults.ts'
import { History, LISTS, ListClient } from '../quorum/list-client.ts'
import { infoAt } from '../quorum/status.ts'
import { SERVER_PORT } from '../scenarios/appliance.ts'
import type { Outcome } from '../scenarios/run.ts'
import type { VirtualDisk } from '../world/disk.ts'
import type { Machine } from '../world/machine.ts'
import { SeededRandom } from '../world/random.ts'
import { Operator } from './operator.ts'
import { ERRANDS, type MembersFaultKind, type MembersPlan } from './plan.ts'

const STEP_MS = 25
/** A replica whose primary loses its power in the handshake waits for `repl-timeout`. */
const HEALING_MAX_MS = 90_000
/** How long the operator watches a deployment that takes no write before each step. */
const PATIENCE_MS = 1500

class RecordedDeployment extends Deployment {
  override sentinelConfig(): string {
    return `${super.sentinelConfig()}sentinel deployment-id m one\n`
  }
}

export class MembersRun {
  private readonly plan: MembersPlan
  private readonly deployment: Deployment
  private readonly operator: Operator
  private readonly damage: Damage
  private readonly history = new History()
  private readonly losses = new Losses(LISTS)
  private readonly tally: Tally = {}
  /** Also those that were removed, which may still run. */
  private readonly everyServer: Machine[] = []
  /** The IDs of the sets that have served, in order, and the disks of the members that had the last. */
  private readonly served: string[] = []
  private readonly holders = new Set<VirtualDisk>()
  private hasFounded = false
  private acceptedLosses = 0
  private healedAfterMs = 0

  constructor(plan: MembersPlan) {
    const setup = { ...plan.setup, directives: [...plan.setup.directives, 'deployment-id one'] }
    const deployment = new RecordedDeployment(plan.seed, setup, plan.quorum)
    const group = {
      servers: () => deployment.servers,
      syncedSince: () => (deployment.mode === 'fsync' ? deployment.modeSince : null),
    }
    this.plan = plan
    this.deployment = deployment
    this.operator = new Operator(deployment, plan.voters)
    this.damage = new Damage(group, deployment.world.time, this.losses)
    this.history.isPromised = true
    // A founding that is typed when no member's disk is left begins a new deployment.
    this.operator.onFounding = () => {
      const isGone = !deployment.servers.some(({ disk }) => this.holders.has(disk))
      if (isGone && this.hasFounded) this.accept()
      this.hasFounded = true
    }
    deployment.onNewServer = server => {
      this.everyServer.push(server)
      server.onReady = () => this.damage.started(server)
      server.onEnd = () => this.damage.ended(server)
      server.onPowerLoss = () => this.damage.lostPower(server)
    }
    for (const server of deployment.servers) deployment.onNewServer(server)
  }

  async outcome(): Promise<Outcome> {
    const { time, trace } = this.deployment.world
    const violations = await this.toTheEnd().catch(error => [violationOf(error)])
    return {
      violation: violations[0] ?? null,
      broken: [...new Set(violations.map(({ rule }) => rule))],
      trace,
      virtualMs: time.now,
      healedAfterMs: this.healedAfterMs,
      acknowledged: this.history.operations.filter(({ outcome }) => outcome === 'acknowledged').length,
      tally: this.tally,
    }
  }

  private async toTheEnd(): Promise<Violation[]> {
    const { deployment, history, operator, plan } = this
    const { time } = deployment.world
    for (const host of deployment.hosts) host.boot()
    await deployment.world.pass(100)
    operator.found()
    const clients = (['sentinels', 'sticky', 'any'] as const).map(
      finds => new ListClient(deployment, finds, { finds, appends: 0.7, pauseMs: 150 }, history),
    )
    if (!plan.isEarly) await this.await(() => operator.work)
    for (const { atMs, kind, ms, dice } of plan.faults)
      time.after(atMs, () =>
        noteFault(deployment.world, kind, this.begin(kind, new SeededRandom(dice), ms), ms),
      )
    const end = time.now + Math.max(0, ...plan.faults.map(({ atMs, ms }) => atMs + ms))
    await this.await(() => (time.now > end ? null : 'the faults go on'))
    deployment.world.note('*', 'the faults have ended')
    let actedAt = end
    await this.await(() => {
      const servedAt = this.isKnown ? (history.latest?.completedAt ?? 0) : 0
      if (time.now - Math.max(actedAt, servedAt) > PATIENCE_MS) {
        actedAt = time.now
        this.considerLoss()
      }
      const confirmed = deployment.primaries.find(({ node }) => node.deployment.state === 'confirmed')
      if (time.now - end > PATIENCE_MS && confirmed && operator.addMissing(confirmed.node.deployment.record))
        count(this.tally, 'members add')
      if (confirmed && operator.emptyRefused(confirmed.node.deployment.record))
        count(this.tally, 'empty directory')
      return (
        this.illness() ?? ((history.latest?.invokedAt ?? 0) > actedAt ? null : 'no write is acknowledged')
      )
    })
    this.healedAfterMs = time.now - end
    const loss = this.losses.loss(time.now)
    for (const client of clients) client.stop()
    await this.await(() => this.illness() ?? difference(deployment))
    if (deployment.mode === 'no') return []
    count(this.tally, 'accepted loss', costOf(history.operations, loss))
    const lists = new Map(LISTS.map(list => [list, listAt(deployment.primaries[0].node, list)]))
    return [...checkLists(history.operations, lists, loss), ...checkWriters(history.operations)]
  }

  private begin(kind: MembersFaultKind, dice: SeededRandom, ms: number): Done {
    const { deployment } = this
    if (ERRANDS.includes(kind)) return this.operator.begin(kind, dice)
    if (kind !== 'wiped disks' && kind !== 'halves') return beginFault(deployment, kind, dice, ms)
    const share = kind === 'halves' ? 0.5 : dice.pick([0.2, 0.5, 0.8])
    const hosts = deployment.hosts.filter(() => dice.chance(share))
    const [first, ...others] = deployment.servers.filter(server => hosts.includes(server))
    if (kind === 'halves' || dice.chance(0.5)) {
      cutOff(deployment, hosts, ms)
      // Somebody arranges this side as a deployment of its own.
      deployment.world.time.after(ms / 4, () => {
        if (first !== undefined) deployment.command(first, 'REPLICAOF NO ONE')
        for (const server of others) deployment.command(server, `REPLICAOF ${first.host} ${SERVER_PORT}`)
      })
    }
    for (const host of kind === 'halves' ? [] : hosts) {
      host.kill()
      deployment.wipe(host)
      deployment.bootIn(host, dice.between(0, ms / 5))
    }
    return names(hosts)
  }

  private async await(problem: () => string | null): Promise<void> {
    const { deployment, history, operator } = this
    const { time } = deployment.world
    const deadline = time.now + HEALING_MAX_MS
    for (let wrong = problem(); wrong !== null; wrong = problem()) {
      demand(time.now < deadline, 'healing', () => `after ${HEALING_MAX_MS / 1000} s: ${wrong}`)
      await deployment.world.pass(STEP_MS)
      if (operator.crash !== null) throw operator.crash
      this.checkSets()
      const serving = time.now - (history.latest?.completedAt ?? 0) < 200 ? history.latest?.server : null
      this.damage.look(deployment.servers.find(({ host }) => host === serving) ?? null)
    }
  }

  private checkSets(): void {
    const { holders, served } = this
    for (const { disk, host, isReady, node } of this.everyServer) {
      const set = isReady ? node.quorum.core.ctx.saved.set : null
      if (set === null) continue
      if (set.id === served.at(-1)) holders.add(disk)
      else if (node.quorum.state === 'leader' && node.quorum.set.id === set.id) {
        const isAllowed = served.length <= this.acceptedLosses && !served.includes(set.id)
        demand(isAllowed, 'writers', () => `${host} leads a second sync set`)
        served.push(set.id)
        holders.clear()
      }
    }
  }

  private accept(): void {
    this.acceptedLosses++
    this.damage.accepted()
  }

  private get isKnown(): boolean {
    return this.deployment.sentinels.some(({ state }) => state.masters.get('m').record !== null)
  }

  private considerLoss(): void {
    const { deployment, isKnown, operator } = this
    const { servers } = deployment
    if (!servers.every(({ isReady }) => isReady)) return
    const isAsync = deployment.mode === 'no'
    if (!servers.some(({ node }) => (isAsync ? node.deployment.record : node.quorum.governs))) {
      count(this.tally, 'members found --accept-loss')
      this.accept()
      for (const server of this.everyServer) if (!servers.includes(server)) server.kill()
      // It has refused, because a server has the record but no sync set.
      const holder = operator.hasLostAll && servers.find(({ node }) => node.deployment.record !== null)
      if (holder) operator.appoint(holder)
      if (holder) deployment.world.time.after(100, () => deployment.command(holder, 'QUORUM ACCEPT-LOSS'))
      operator.hasLostAll = true
      if (operator.work === null) operator.found()
    } else if (isAsync) {
      const holders = servers.filter(({ node }) => node.deployment.record !== null)
      const votes = ({ node }: Machine): boolean =>
        node.deployment.voters?.some(({ id }) => id === node.quorum.memberId)
      if (isKnown && holders.some(votes)) return
      count(this.tally, 'failover --accept-loss, relocate')
      operator.appoint(holders.find(votes) ?? holders[0])
    } else if (this.damage.hasNoMajority()) {
      const infos = servers.map(server => {
        return { server, address: server.host, info: parseInfo(infoAt(server, 'replication', 'quorum')) }
      })
      count(this.tally, 'QUORUM ACCEPT-LOSS')
      this.accept()
      deployment.command(byLatestData(infos)[0].server, 'QUORUM ACCEPT-LOSS')
    } else if (!isKnown) {
      count(this.tally, 'failover --accept-loss, relocate')
      operator.appoint(servers.find(({ node }) => node.quorum.governs))
    }
  }

  private illness(): string | null {
    const { deployment, operator } = this
    const wrong = (operator.work && `the tool: ${operator.work}`) ?? illness(deployment)
    if (wrong !== null) return wrong
    const { node } = deployment.primaries[0]
    const idsOf = members =>
      String(
        members
          ?.map(({ id }) => id)
          .filter(id => id !== node.quorum.memberId)
          .sort(),
      )
    if (node.deployment.state !== 'confirmed') return `the primary is ${node.deployment.state}`
    const absent = node.deployment.voters.find(
      ({ id }) => !deployment.servers.some(each => each.node.quorum.memberId === id),
    )
    if (absent !== undefined) return `the record has a former ID of ${absent.host}`
    return deployment.mode === 'no' || idsOf(node.quorum.set?.members) === idsOf(node.deployment.voters)
      ? null
      : 'the sync set is not the voters'
  }
}
