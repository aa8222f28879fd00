/* A run with asynchronous replication: two clients write, and the checkers look into the servers. */
import { difference, illness } from '../checkers/health.ts'
import { journalOf } from '../checkers/journal.ts'
import { PromiseChecker } from '../checkers/promises.ts'
import { bySentinels, VerdictChecker } from '../checkers/verdict.ts'
import type { Violation } from '../checkers/violation.ts'
import { journalKeeper } from '../documents/keepers.ts'
import { Workload } from '../documents/workload.ts'
import { Operator } from '../membership/operator.ts'
import { Proxies } from '../proxy/proxies.ts'
import type { Machine } from '../world/machine.ts'
import { Appliance } from './appliance.ts'
import { ApplianceRun } from './appliance-run.ts'
import { Application } from './application.ts'
import { FAULTS } from './faults.ts'
import { intervene } from './operator.ts'
import { isAccident, type Plan } from './plan.ts'
import type { Hooks } from './run.ts'

const PATIENCE_MS = 5000

export class AsyncRun extends ApplianceRun<Plan> {
  protected override endsAtDivergence = true
  private readonly promises = new PromiseChecker(this.appliance)
  private readonly verdicts = new VerdictChecker(() => bySentinels(this.appliance), this.promises.attempts)
  private readonly proxies =
    this.plan.proxies &&
    new Proxies(
      this.appliance,
      this.plan,
      this.tally,
      isUnsure =>
        isUnsure && this.world.time.now >= this.promises.successions.accidentAt && 'closed without a quorum',
    )
  private readonly operator = this.world.written && new Operator(this.appliance, this.tally)

  constructor(plan: Plan, hooks: Hooks) {
    super(new Appliance(plan.seed, plan.setup), plan, hooks)
  }

  protected async toTheEnd(): Promise<Violation[]> {
    const { appliance, plan, promises } = this
    const { world } = appliance
    for (const server of appliance.servers) appliance.bootIn(server, world.random.between(0, 20))
    for (const sentinel of appliance.sentinels) appliance.bootIn(sentinel, world.random.between(200, 250))
    this.operator?.found()
    await this.until(() => this.operator?.work ?? illness(appliance))
    const documents = plan.documents && new Workload(journalKeeper(appliance, promises), plan)
    const applications = ['a', 'b'].map(name => new Application(appliance, name, promises))
    promises.successions.accidentAt =
      world.time.now + Math.min(...plan.faults.filter(isAccident).map(({ atMs }) => atMs))
    const end = this.schedule(plan.faults, (kind, dice, ms) =>
      kind in FAULTS ? FAULTS[kind].begin(appliance, dice, ms) : this.operator!.begin(kind, dice),
    )
    while (world.time.now <= end) await this.step()
    world.note('*', 'the faults have ended')
    const before = promises.writes.length
    const served = (): boolean =>
      promises.writes.slice(before).some(({ outcome }) => outcome === 'acknowledged')
    await this.until(
      () => this.operator?.work ?? illness(appliance) ?? (served() ? null : 'no write is acknowledged'),
    )
    this.healedAfterMs = world.time.now - end
    await this.proxies?.stop(() => this.step())
    for (const application of applications) application.stopping = true
    documents?.stop()
    const busy = (): string | null => (applications.every(({ stopped }) => stopped) ? null : 'a client hangs')
    await this.settle(
      () => busy() ?? illness(appliance) ?? difference(appliance) ?? documents?.unrest() ?? null,
    )
    const journal = journalOf(appliance.primaries[0]!)
    this.ending = {
      servers: appliance.servers,
      strings: [['journal', journal]],
      hasLoss: true,
      mayUndo: plan.faults.some(isAccident),
    }
    promises.finish(journal, this.tally)
    documents?.check()
    return []
  }

  protected acknowledged(): number {
    return this.promises.writes.filter(({ outcome }) => outcome === 'acknowledged').length
  }

  protected override started(server: Machine): void {
    const { replication } = server.node
    const { store } = server.node.server
    this.promises.started(server)
    replication.onRole.push(() => {
      if (!replication.isReplica())
        this.votes.promoted({ host: server.host, priority: store.number('replica-priority') })
    })
  }

  protected override attend(waitedMs: number): void {
    const { appliance, operator } = this
    if (waitedMs > this.healingMaxMs / 2) intervene(appliance, this.tally)
    if (!operator || waitedMs === 0 || waitedMs % PATIENCE_MS > 0) return
    if (appliance.servers.some(({ node }) => node.deployment.record)) operator.appointHolder()
    else operator.foundAnew()
    operator.complete(true)
  }

  protected look(): void {
    this.verdicts.check(this.world.time.now)
    this.proxies?.look(this.promises.writes.length > 0)
    for (const server of this.appliance.servers) this.promises.look(server)
  }
}
