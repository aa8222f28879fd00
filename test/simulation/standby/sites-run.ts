/* A run with two sites: direct clients keep a history, and an application works behind each site's proxy. */
import { count } from '../checkers/excuses.ts'
import { difference } from '../checkers/health.ts'
import { demand, type Violation } from '../checkers/violation.ts'
import { Application } from '../proxy/application.ts'
import { Complaints } from '../proxy/complaints.ts'
import { type Habits, History, ListClient, type Reach } from '../quorum/list-client.ts'
import { ApplianceRun } from '../scenarios/appliance-run.ts'
import type { Hooks } from '../scenarios/run.ts'
import type { ProxyMachine } from '../world/proxy-machine.ts'
import { beginSiteFault, type SiteFaultKind } from './faults.ts'
import { isConfirmed, Judge } from './judge.ts'
import { Operator } from './operator.ts'
import type { SitesPlan } from './plan.ts'
import { leaderOf, TwoSites } from './two-sites.ts'

const PAUSES_MS = [1, 20, 100, 300]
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
  private readonly complaints: Complaints
  private readonly history = new History()
  private readonly applications: Application[] = []
  /** Until it is the standby, west is a deployment of its own, and clients stay away. */
  private readonly reach: Reach

  constructor(plan: SitesPlan, hooks: Hooks) {
    const sites = new TwoSites(plan)
    super(sites, plan, hooks)
    const { east, manners, world } = sites
    this.sites = sites
    this.operator = new Operator(sites, this.tally)
    this.judge = new Judge(sites, this.operator, this.history.operations)
    this.complaints = new Complaints(sites, this.tally)
    this.reach = { manners, world, servers: [...east.servers], sentinels: [...east.sentinels] }
    // The checker of votes knows one group of sentinels, whose epochs all come from elections.
    for (const sentinel of sites.sentinels) sentinel.onStart = sentinel.onStep = () => {}
  }

  protected async toTheEnd(): Promise<Violation[]> {
    const { applications, history, operator, plan, sites } = this
    const { world } = sites
    await this.found()
    history.isPromised = true
    const clients = Object.entries(CLIENTS).map(
      ([name, each]) => new ListClient(this.reach, name, each, history),
    )
    this.launch(sites.east.proxy)
    if (plan.faults[0]?.kind === 'struck pairing') operator.repeat(300, () => operator.pair())
    else await this.until(() => sites.illness())
    const end = this.schedule<SiteFaultKind>(plan.faults, (kind, dice, ms) =>
      beginSiteFault(kind, { sites, operator, dice, ms }),
    )
    while (world.time.now <= Math.max(end, sites.troubledUntil)) await this.step()
    world.note('*', 'the faults have ended')
    const start = world.time.now
    const silence = (): string | null =>
      (history.latest?.invokedAt ?? 0) >= start ? null : 'no write is confirmed'
    for (const client of clients.slice(1)) client.slowdown = 3
    await this.until(() => sites.illness() ?? silence())
    this.healedAfterMs = world.time.now - start
    for (const each of [...clients, ...applications]) each.stop()
    const unrest = (): string | null =>
      applications.every(({ isDone }) => isDone) ? null : 'a reply never comes'
    await this.until(() => sites.illness() ?? unrest() ?? difference(sites))
    this.judge.look()
    // A full sync would hide this from all other checks.
    const diverged = world.trace.find(line => /== CRITICAL ==|has diverged/.test(line))
    demand(diverged === undefined, 'digest', () => diverged!)
    return this.judge.verdict(this.tally)
  }

  private async found(): Promise<void> {
    const { east, hosts, servers, west } = this.sites
    for (const host of [east.servers[0]!, west.servers[0]!]) host.boot()
    await this.step()
    for (const host of hosts) if (!host.isRunning) host.boot()
    await this.until(() => {
      const isLinked = servers.every(({ node }) => node.replication.linkUp() || !node.replication.isReplica())
      const unfounded = [east, west].filter(side => leaderOf(side)?.node.deployment.state !== 'confirmed')
      if (isLinked) for (const side of unfounded) this.operator.found(side)
      const isKnown = this.sites.sentinels.every(({ file }) => file.includes('known-deployment'))
      return unfounded.length === 0 && isKnown ? null : 'a site is not founded'
    })
    for (const { proxy } of [east, west]) proxy.boot()
  }

  protected override attend(waitedMs: number): void {
    if (this.history.isPromised && waitedMs % 100 === 0) this.operator.repair(waitedMs)
  }

  protected look(): void {
    const { reach, sites } = this
    this.judge.look()
    this.complaints.look()
    if (sites.isPaired || !this.history.isPromised || sites.illness() !== null) return
    sites.isPaired = true
    reach.servers.push(...sites.west.servers)
    reach.sentinels.push(...sites.west.sentinels)
    this.launch(sites.west.proxy)
  }

  /** It knows each reply, so it notices if its connection stays open after a write was lost. */
  private launch(proxy: ProxyMachine): void {
    const name = `app${this.applications.length}`
    const application = new Application(this.sites.world, proxy.host, name, complaint => {
      const mayHaveLost = /lost-writes|unknown-outcome/.test(`${proxy.reasons.get(complaint.addr!)}`)
      if (mayHaveLost && this.operator.forced.size > 0) count(this.tally, 'closed by a promotion')
      else this.complaints.judge(proxy, name, complaint)
      if (!application.isStopping) this.launch(proxy)
    })
    application.pausesMs = PAUSES_MS
    this.applications.push(application)
  }

  protected acknowledged(): number {
    return this.history.operations.filter(isConfirmed).length
  }
}
