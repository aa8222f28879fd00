/*
 * A run with quorum writes: clients on all sides keep a history, which is judged when the appliance has
 * healed. membership/members-run.ts adds the operator.
 */

import type { Action } from '../../../sentinel/core/events.ts'
import { parseInfo } from '../../../shared/health/fields.ts'
import { byLatestData } from '../../../shared/replication/sync-set-summary.ts'
import type { Done } from '../attempts.ts'
import { count } from '../checkers/excuses.ts'
import { difference } from '../checkers/health.ts'
import { type AcceptedLoss, checkLists, costOf } from '../checkers/lists.ts'
import { Losses } from '../checkers/losses.ts'
import { bySentinels, VerdictChecker } from '../checkers/verdict.ts'
import { demand, type Violation } from '../checkers/violation.ts'
import { checkWriters } from '../checkers/writers.ts'
import { TRIAL_SYNC_MS } from '../disks/plan.ts'
import { sentinelSite } from '../disks/sites.ts'
import { tryTrial } from '../disks/trial.ts'
import { applianceSite, listKeeper, witnessKeyOf } from '../documents/keepers.ts'
import { Workload } from '../documents/workload.ts'
import { Proxies } from '../proxy/proxies.ts'
import { ApplianceRun } from '../scenarios/appliance-run.ts'
import { checkCalm } from '../scenarios/long-commands.ts'
import type { Hooks } from '../scenarios/run.ts'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { SeededRandom } from '../world/random.ts'
import { Damage, onRecovery } from './damage.ts'
import { Deployment } from './deployment.ts'
import { ambushFounding, beginFault, type QuorumFaultKind } from './faults.ts'
import { elementsOf, type Habits, History, LISTS, ListClient } from './list-client.ts'
import type { QuorumPlan } from './plan.ts'
import { infoAt } from './status.ts'

const STEP_MS = 25
/** How long the operator watches a set that takes no write before each QUORUM ACCEPT-LOSS. */
export const PATIENCE_MS = 1500
/** A primary that has acknowledged a write this recently counts as serving. */
const SERVING_MS = 200

const CLIENTS: Record<string, Habits> = {
  a: { finds: 'sentinels', appends: 0.8, pauseMs: 100 },
  b: { finds: 'sticky', appends: 0.8, pauseMs: 150 },
  c: { finds: 'sticky', appends: 0, pauseMs: 150 },
  d: { finds: 'any', appends: 0.3, pauseMs: 150 },
}
/** In every second run. */
const OPTED_OUT: Habits = { finds: 'sticky', appends: 1, pauseMs: 150, optsOut: true }

export abstract class QuorumRun<Plan extends QuorumPlan = QuorumPlan> extends ApplianceRun<Plan> {
  protected override stepMs = STEP_MS
  protected readonly deployment: Deployment
  protected readonly damage: Damage
  protected readonly history = new History()
  private readonly lists: readonly string[]
  protected readonly losses: Losses
  private readonly verdicts: VerdictChecker
  /** Also those that were scaled down, which may still run. */
  protected readonly everyServer: Machine[] = []
  private readonly proxies: Proxies | undefined
  /** When the faults have ended, or the operator has last considered a loss. */
  protected actedAt = 0

  constructor(plan: Plan, hooks: Hooks) {
    const deployment = new Deployment(plan.seed, plan.setup, plan.quorum)
    super(deployment, plan, hooks)
    this.deployment = deployment
    this.lists = plan.documents ? [...LISTS, ...applianceSite(deployment).tags.map(witnessKeyOf)] : LISTS
    this.losses = new Losses(this.lists)
    this.audit(LISTS, this.history.operations)
    this.proxies =
      plan.proxies &&
      new Proxies(deployment, plan, this.tally, isUnsure =>
        this.losses.isAccepted
          ? 'accepted loss'
          : isUnsure && deployment.mode === 'no' && 'closed without a quorum',
      )
    this.verdicts = new VerdictChecker(() => bySentinels(deployment), this.history.operations)
    const group = {
      servers: () => deployment.servers,
      syncedSince: () => (deployment.syncs ? deployment.modeSince : null),
    }
    this.damage = new Damage(group, deployment.world.time, this.losses)
    onRecovery(
      deployment.world,
      () => this.everyServer,
      () => {
        count(this.tally, 'recovery')
        this.accept()
      },
    )
    for (const server of deployment.servers) this.watch(server)
    deployment.onNewServer = server => {
      this.supervise(server)
      this.watch(server)
    }
    for (const sentinel of deployment.sentinels) {
      sentinel.onStep = actions => {
        this.votes.stepped(sentinel, actions)
        if (deployment.onElection.size > 0) this.noticeElection(actions)
      }
    }
  }

  protected async toTheEnd(): Promise<Violation[]> {
    const { deployment, history, plan } = this
    const { world } = deployment
    const { ambush } = plan.quorum
    const endAmbush = ambush === undefined ? null : ambushFounding(deployment, new SeededRandom(ambush))
    const clients = await this.start()
    if (world.written && plan.proxies) {
      // These writes are judged like the others, also those that a proxy has had in flight at its end.
      const reach = { ...deployment, servers: deployment.proxies }
      clients.push(new ListClient(reach, 'p', { ...CLIENTS.d!, appends: 1 }, { ...history }))
    }
    const keeper = listKeeper(
      applianceSite(deployment),
      history.operations,
      this.losses,
      () => history.isPromised,
    )
    const documents = plan.documents && new Workload(keeper, plan)
    const end = this.schedule(plan.faults, (kind, dice, ms) => this.begin(kind, dice, ms))
    while (world.time.now <= Math.max(end, deployment.troubledUntil)) await this.step()
    deployment.onElection.clear()
    endAmbush?.()
    world.note('*', 'the faults have ended')
    const loss = await this.heal(clients)
    if (plan.trial) {
      const site = sentinelSite(deployment, () => {
        world.run(STEP_MS)
        this.look()
      })
      tryTrial(site, plan.trial, TRIAL_SYNC_MS)
      const repairedAt = world.time.now
      await this.until(() => this.illness() ?? this.silenceSince(repairedAt))
    }
    await this.proxies?.stop(() => this.step())
    for (const client of clients) client.stop()
    documents?.stop()
    await this.settle(() => this.illness() ?? difference(deployment) ?? documents?.unrest() ?? null)
    documents?.check()
    const isAsync = deployment.mode === 'no' && 'voters' in plan
    count(this.tally, 'accepted loss', costOf(history.operations, loss))
    const [{ operations }, lists] = [history, await this.finalLists()]
    this.ending = { servers: deployment.servers, operations, lists, hasLoss: isAsync || loss !== null }
    if (isAsync) return []
    return [
      ...checkLists(operations, lists, loss),
      ...checkWriters(operations),
      ...checkCalm(plan.faults, world.trace, deployment.servers),
    ]
  }

  protected begin(kind: QuorumFaultKind, dice: SeededRandom, ms: number): Done {
    return beginFault(this.deployment, kind, dice, ms)
  }

  protected acknowledged(): number {
    return (
      this.proxies?.answered ??
      this.history.operations.filter(({ outcome }) => outcome === 'acknowledged').length
    )
  }

  private watch(server: Machine): void {
    this.everyServer.push(server)
    server.onEnd = () => this.damage.ended(server)
    server.onPowerLoss = () => this.damage.lostPower(server)
  }

  protected override started(server: Machine): void {
    this.damage.started(server)
  }

  protected look(): void {
    const { deployment, history, world } = this
    this.verdicts.check(world.time.now)
    this.checkSets()
    const { latest } = history
    const serving = latest !== null && world.time.now - latest.completedAt < SERVING_MS ? latest.server : null
    this.damage.look(deployment.servers.find(({ host }) => host === serving) ?? null)
    this.reviewPromise()
    this.proxies?.look(world.written ? history.latest !== null : history.isPromised)
  }

  private reviewPromise(): void {
    const { deployment, history, world } = this
    const isOn = deployment.mode !== 'no' || !this.plan.quorum.late
    if (history.isPromised || !isOn || this.illness() !== null) return
    // The operator's change of the mode may have missed a server that is on its way out.
    if (this.everyServer.some(each => each.isRunning && !deployment.servers.includes(each))) return
    history.isPromised = true
    world.note('*', 'the promise holds from here on')
  }

  /** This holds before the promise does, by which the clients' history is judged. */
  protected abstract checkSets(): void

  /** Starts and founds the deployment, and returns its clients. */
  protected abstract start(): Promise<ListClient[]>

  /** Waits for a whole deployment, and begins a late change of its mode. */
  protected async startClients(): Promise<ListClient[]> {
    const { deployment, history } = this
    const { random } = deployment.world
    const { ambush, late, mode } = this.plan.quorum
    await this.until(() => this.illness())
    if (late && mode !== 'no') deployment.switchTo(mode)
    const habits = Object.entries(random.chance(0.5) ? { ...CLIENTS, e: OPTED_OUT } : CLIENTS)
    const clients = habits.map(([name, each]) => new ListClient(deployment, name, each, history))
    // Otherwise the faults meet the change of mode.
    if (random.chance(0.5) && ambush === undefined)
      await this.until(() => (history.isPromised ? null : this.illness()))
    if (!late) history.isPromised = true
    return clients
  }

  /** Returns the time for which the operator has excused losses, if any. */
  private async heal(clients: readonly ListClient[]): Promise<AcceptedLoss | null> {
    const { time } = this.deployment.world
    const start = time.now
    this.actedAt = start
    await this.until(() => {
      const wrong = this.repair(start)
      // A long wait is no reason for a long history. The first client is the one that notices its end.
      if (time.now - start > PATIENCE_MS)
        for (const [i, client] of clients.entries()) client.slowdown = i === 0 ? 2 : 10
      return wrong
    })
    const until = time.now
    this.healedAfterMs = until - start
    if (this.losses.isAccepted) await this.until(() => this.silenceSince(until))
    return this.losses.loss(until)
  }

  /** The operator takes the steps that are due. Returns what is still wrong after the faults' `end`. */
  protected abstract repair(end: number): string | null

  protected isOutOfPatience(servedAt = 0): boolean {
    const { now } = this.world.time
    if (now - Math.max(this.actedAt, servedAt) < PATIENCE_MS) return false
    this.actedAt = now
    return this.deployment.servers.every(({ isReady }) => isReady)
  }

  protected accept(): void {
    this.damage.accepted()
  }

  /** For when the faults have left no majority. */
  protected acceptLoss(): void {
    const { deployment } = this
    const infos = deployment.servers.map(server => ({
      server,
      address: server.host,
      info: parseInfo(infoAt(server, 'replication', 'quorum')),
    }))
    count(this.tally, 'QUORUM ACCEPT-LOSS')
    this.accept()
    deployment.command(byLatestData(infos)[0]!.server, 'QUORUM ACCEPT-LOSS')
  }

  protected abstract illness(): string | null

  protected silenceSince(moment: number): string | null {
    const { isPromised, latest, operations } = this.history
    // The promise never begins while a removed server runs that may have missed the change of mode.
    const write = isPromised ? latest : operations.findLast(({ outcome }) => outcome === 'acknowledged')
    return (write?.invokedAt ?? -1) >= moment ? null : 'no write is acknowledged'
  }

  private noticeElection(actions: readonly Action[]): void {
    const { deployment } = this
    for (const action of actions) {
      if (action.type !== 'publish' || action.name !== '+selected-slave') continue
      const candidate = deployment.servers.find(({ host }) => host === action.payload.split(' ')[2])
      if (candidate !== undefined) deployment.elects(candidate)
    }
  }

  private async finalLists(): Promise<Map<string, string[]>> {
    const { deployment } = this
    const connect = (): VirtualClient => new VirtualClient(deployment.world, deployment.primaries[0]!.host)
    let client = connect()
    const lists = new Map<string, string[]>()
    for (const list of this.lists) {
      const request = `LRANGE ${list} 0 -1`
      let reply = client.ask(request)
      // An operator's command that the network has held up may cause one more election.
      if (reply === null) {
        await this.until(() => this.illness())
        client = connect()
        reply = client.ask(request) ?? 'a closed connection'
      }
      demand(reply.startsWith('*'), 'healing', () => `the last read of ${list} gets ${reply}`)
      lists.set(list, elementsOf(reply))
    }
    return lists
  }
}
