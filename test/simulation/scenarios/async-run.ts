/* A run with asynchronous replication: two clients write, and the checkers look into the servers. */
import { difference, illness } from '../checkers/health.ts'
import { HistoryChecker } from '../checkers/histories.ts'
import { journalOf } from '../checkers/journal.ts'
import { PromiseChecker } from '../checkers/promises.ts'
import type { Violation } from '../checkers/violation.ts'
import { journalKeeper } from '../documents/keepers.ts'
import { Workload } from '../documents/workload.ts'
import type { Machine } from '../world/machine.ts'
import { Appliance } from './appliance.ts'
import { ApplianceRun } from './appliance-run.ts'
import { Application } from './application.ts'
import { FAULTS } from './faults.ts'
import { intervene } from './operator.ts'
import { isAccident, type Plan } from './plan.ts'
import type { Hooks } from './run.ts'
import { beginStrain, isStrain } from './strains.ts'

const STEPS_PER_DIGEST = 10

export class AsyncRun extends ApplianceRun<Plan> {
  private readonly promises = new PromiseChecker(this.appliance)
  private readonly histories = new HistoryChecker()
  private steps = 0

  constructor(plan: Plan, hooks: Hooks) {
    super(new Appliance(plan.seed, plan.setup), plan, hooks)
  }

  protected async toTheEnd(): Promise<Violation[]> {
    const { appliance, plan, promises } = this
    const { world } = appliance
    for (const server of appliance.servers) appliance.bootIn(server, world.random.between(0, 20))
    for (const sentinel of appliance.sentinels) appliance.bootIn(sentinel, world.random.between(200, 250))
    await this.until(() => illness(appliance))
    const documents = plan.documents && new Workload(journalKeeper(appliance, promises), plan)
    const applications = ['a', 'b'].map(name => new Application(appliance, name, promises))
    promises.successions.accidentAt =
      world.time.now + Math.min(...plan.faults.filter(isAccident).map(({ atMs }) => atMs))
    const end = this.schedule(plan.faults, (kind, dice, ms) =>
      isStrain(kind) ? beginStrain(appliance, kind, dice, ms) : FAULTS[kind].begin(appliance, dice, ms),
    )
    while (world.time.now <= end) await this.step()
    world.note('*', 'the faults have ended')
    const before = promises.writes.length
    const served = (): boolean =>
      promises.writes.slice(before).some(({ outcome }) => outcome === 'acknowledged')
    await this.until(() => illness(appliance) ?? (served() ? null : 'no write is acknowledged'))
    this.healedAfterMs = world.time.now - end
    for (const application of applications) application.stopping = true
    documents?.stop()
    const busy = (): string | null => (applications.every(({ stopped }) => stopped) ? null : 'a client hangs')
    await this.until(
      () => busy() ?? illness(appliance) ?? difference(appliance) ?? documents?.unrest() ?? null,
    )
    promises.finish(journalOf(appliance.primaries[0]!), this.tally)
    documents?.check(this.tally)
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
    if (waitedMs > this.healingMaxMs / 2) intervene(this.appliance, this.tally)
  }

  protected look(): void {
    const thorough = ++this.steps % STEPS_PER_DIGEST === 0
    for (const server of this.appliance.servers) {
      this.histories.look(server, thorough)
      this.promises.look(server)
    }
  }
}
