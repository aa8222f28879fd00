/* A run with two sites: direct clients keep a history, and an application works behind each site's proxy. */

import { type Done, noteFault } from '../attempts.ts'
import { listAt } from '../checkers/data.ts'
import { difference } from '../checkers/health.ts'
import { bySentinels, VerdictChecker } from '../checkers/verdict.ts'
import type { Violation } from '../checkers/violation.ts'
import { Proxies } from '../proxy/proxies.ts'
import { type Habits, History, LISTS, ListClient, type Reach } from '../quorum/list-client.ts'
import { ApplianceRun } from '../scenarios/appliance-run.ts'
import type { Hooks } from '../scenarios/run.ts'
import { isLimited, type Strain } from '../scenarios/strains.ts'
import { SeededRandom } from '../world/random.ts'
import { ABSENCES, Absence, type AbsenceKind } from './absence.ts'
import { beginSiteFault, type SiteFaultKind } from './faults.ts'
import { isConfirmed, Judge } from './judge.ts'
import { Operator } from './operator.ts'
import type { SitesPlan } from './plan.ts'
import { leaderOf, TwoSites } from './two-sites.ts'

const CLIENTS: Record<string, Habits> = {
  a: { finds: 'sentinels', appends: 0.8, pauseMs: 200 },
  b: { finds: 'sticky', appends: 0.6, pauseMs: 120 },
  c: { finds: 'any', appends: 0.1, pauseMs: 120 },
}

export class SitesRun extends ApplianceRun<SitesPlan> {
  protected override stepMs = 20
  protected override healingMaxMs = 30_000
  private readonly sites: TwoSites
  private readonly operator: Operator
  private readonly judge: Judge
  private readonly proxies: Proxies
  private readonly history = new History()
  private readonly verdicts = new VerdictChecker(() => bySentinels(this.sites), this.history.operations)
  /** Until it is the standby, west is a deployment of its own, and clients stay away. */
  private readonly reach: Reach
  private isAbsent = false

  constructor(plan: SitesPlan, hooks: Hooks) {
    const sites = new TwoSites(plan)
    super(sites, plan, hooks)
    const { east, manners, world } = sites
    this.sites = sites
    this.operator = new Operator(sites, this.tally)
    this.judge = new Judge(sites, this.operator, this.history.operations)
    this.proxies = new Proxies(sites, plan, this.tally, (isUnsure, reason) => {
      if (sites.hasDetached && /hold-timeout|site was detached/.test(reason)) return 'detached proxy'
      return isUnsure && this.operator.forced.size > 0 && 'closed by a promotion'
    })
    this.reach = { manners, world, servers: [...east.servers], sentinels: [...east.sentinels] }
    this.audit(LISTS, this.history.operations)
    // The checker of votes knows one group of sentinels, whose epochs all come from elections.
    for (const sentinel of sites.sentinels) sentinel.onStart = sentinel.onStep = () => {}
  }

  protected async toTheEnd(): Promise<Violation[]> {
    const { history, operator, plan, sites } = this
    const { world } = sites
    await this.found()
    history.isPromised = true
    const clients = Object.entries(CLIENTS).map(
      ([name, each]) => new ListClient(this.reach, name, each, history),
    )
    this.proxies.launch([sites.east.proxy])
    const isPairingStruck = plan.faults.some(({ kind }) => kind === 'struck pairing')
    if (isPairingStruck) operator.repeat(300, () => operator.pair())
    else await this.until(() => sites.illness())
    const absence = plan.faults.find(({ kind }) => ABSENCES.includes(kind))
    const faults = plan.faults.filter(each => each !== absence)
    const end = this.schedule<SiteFaultKind>(faults, (kind, dice, ms) =>
      beginSiteFault(kind, { sites, operator, dice, ms }),
    )
    while (world.time.now <= Math.max(end, sites.troubledUntil)) await this.step()
    world.note('*', 'the faults have ended')
    const start = world.time.now
    const silence = (): string | null =>
      (history.latest?.invokedAt ?? 0) >= start ? null : 'no write is confirmed'
    for (const client of clients.slice(1)) client.slowdown = 3
    await this.until(() => sites.illness() ?? operator.work ?? silence())
    this.healedAfterMs = world.time.now - start
    for (const client of clients) client.stop()
    await this.proxies.stop(() => this.step().then(() => this.until(() => sites.illness())))
    await this.settle(() => sites.illness() ?? difference(sites))
    this.judge.look()
    const violations = this.judge.verdict(this.tally)
    if (absence && violations.length === 0) await this.stayAway(absence.kind, absence.dice)
    const lists = new Map(LISTS.map(list => [list, listAt(leaderOf(sites)!.node, list)]))
    this.ending = {
      servers: sites.active.servers,
      operations: history.operations,
      lists,
      hasLoss: true,
      mayUndo: operator.forced.size > 0 || isPairingStruck || absence !== undefined,
    }
    return violations
  }

  private async stayAway(kind: AbsenceKind, dice: number): Promise<void> {
    const { operator, sites } = this
    const stage = { sites, operator, pass: this.pass.bind(this), until: this.until.bind(this) }
    const unrest = () => sites.illness() ?? operator.work ?? difference(sites)
    await this.until(() => (sites.servers.some(isLimited) ? 'the memory is limited' : unrest()))
    const absence = new Absence(kind, stage, new SeededRandom(dice))
    noteFault(sites.world, kind, `${sites.active.id} is active`, 0)
    // Earlier faults are no reason for force any more.
    for (const side of [sites.east, sites.west]) side.forgotAt.clear()
    this.proxies.hangUp()
    this.isAbsent = true
    await absence.play()
    this.isAbsent = false
    await this.until(unrest)
    absence.check()
  }

  private async found(): Promise<void> {
    const { east, hosts, west } = this.sites
    for (const host of [east.servers[0]!, west.servers[0]!]) host.boot()
    await this.step()
    for (const host of hosts) if (!host.isRunning) host.boot()
    for (const side of [east, west]) this.operator.membersOf(side).found()
    await this.until(() => this.operator.work)
    for (const { proxy } of [east, west]) proxy.boot()
  }

  /** Long commands write, and a deployment with keys does not become a standby. */
  protected override strain(kind: Strain, dice: SeededRandom, ms: number): Done {
    return kind === 'long commands' && !this.sites.isPaired ? null : super.strain(kind, dice, ms)
  }

  protected override attend(waitedMs: number): void {
    if (this.history.isPromised && !this.isAbsent && waitedMs % 100 === 0) this.operator.repair(waitedMs)
  }

  protected look(): void {
    const { reach, sites } = this
    this.judge.look()
    this.verdicts.check(sites.world.time.now)
    this.proxies.look(false)
    if (sites.isPaired || !this.history.isPromised || sites.illness() !== null) return
    sites.isPaired = true
    Object.assign(reach, { servers: sites.servers, sentinels: sites.sentinels })
    this.proxies.launch([sites.west.proxy])
  }

  protected acknowledged(): number {
    return this.history.operations.filter(isConfirmed).length
  }
}
