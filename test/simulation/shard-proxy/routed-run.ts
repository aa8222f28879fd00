/* A run of a cluster with quorum writes, in which applications also go through two proxies. */

import { Mistake } from '../../../cli/core/errors/mistake.ts'
import type { Operation } from '../../../cli/core/operation/operation.ts'
import { addShard } from '../../../cli/jobs/cluster/grow.ts'
import { removeNodes } from '../../../cli/jobs/cluster/shrink.ts'
import { allCommands } from '../../../server/commands/all.ts'
import type { Done } from '../attempts.ts'
import type { Excuse } from '../checkers/excuses.ts'
import { idOf, PORT, slotOf } from '../cluster/shards.ts'
import { startTool } from '../cluster/tool.ts'
import { strike } from '../cluster-quorum/faults.ts'
import { ShardRun } from '../cluster-quorum/shard-run.ts'
import { CONFIG, Proxies } from '../proxy/proxies.ts'
import type { Hooks } from '../scenarios/run.ts'
import { beginStrain, type Strain, type Subject } from '../scenarios/strains.ts'
import type { Machine } from '../world/machine.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'
import type { SeededRandom } from '../world/random.ts'
import { applicationWith } from './application.ts'
import type { RoutedPlan } from './plan.ts'
import { Moves, RoutedSubscriber, subscriberWith } from './subscriber.ts'

const COMMANDS = allCommands.filter(
  ({ group }) => !/^(hash|set|sorted-set|stream|bitmap|hyperloglog|geo)$/.test(group),
)

export class RoutedRun extends ShardRun {
  declare protected readonly plan: RoutedPlan
  private readonly site: Subject
  private readonly proxies: Proxies
  private readonly moves: Moves

  constructor(plan: RoutedPlan, hooks: Hooks) {
    super(plan, hooks)
    const { lists, shards, world } = this
    const { crosses, grows, order, spans } = plan.routed
    const config = [
      CONFIG,
      `shards ${shards.servers
        .slice(0, 3)
        .map(({ host }) => host)
        .join(' ')}`,
      `cross-shard-writes ${spans ? 'yes' : 'no'}`,
      `pipeline-order ${order}`,
    ].join('\n')
    const proxies = ['10.0.3.1', '10.0.3.2'].map(host => new ProxyMachine(world, host, [], config))
    const checksOrder = order !== 'slot' && !plan.faults.some(({ kind }) => kind === 'clock jump')
    this.site = { ...shards.subject, proxies, sentinels: [] }
    this.proxies = new Proxies(
      this.site,
      { proxies: true, timeouts: plan.timeouts },
      this.tally,
      (_, why, client) => this.excuse(why, client),
    )
    this.proxies.Application = applicationWith({
      tags: lists,
      databases: plan.lists?.map(Number) ?? [],
      spans,
      checksOrder,
    })
    this.moves = new Moves(shards, lists)
    this.proxies.Subscriber = subscriberWith({ tags: lists, crosses, hasMirrors: !grows, moves: this.moves })
  }

  private excuse(why: string, client: object): Excuse | false {
    if (this.losses.isAccepted) return 'accepted loss'
    return why === 'missed-messages closed' && client instanceof RoutedSubscriber && client.excuse
  }

  protected override supervise(server: Machine): void {
    super.supervise(server)
    server.commands = COMMANDS
  }

  protected override acknowledged(): number {
    return this.proxies.answered
  }

  protected override strain(kind: Strain, dice: SeededRandom, ms: number): Done {
    return beginStrain(this.site, kind, dice, ms)
  }

  /** The applications are at work before the first fault. */
  protected override async prepare(): Promise<void> {
    this.proxies.look(true)
    await this.step()
  }

  protected override look(): void {
    super.look()
    this.moves.look()
    this.proxies.look(false)
  }

  protected override async migrateInPeace(): Promise<void> {
    if (this.plan.routed.grows) await this.growAndShrink()
    await super.migrateInPeace()
    await this.proxies.stop(() => this.step())
    this.proxies.hangUp()
  }

  /** The applications have keys too. */
  protected override strayKeys(): null {
    return null
  }

  private async growAndShrink(): Promise<void> {
    const { damage, lists, operator, shards, world } = this
    const shard = damage.push(this.damageOf(damage.length)) - 1
    const added = [0, 1, 2].map(() => shards.addServer())
    for (const server of added) {
      shards.homes.set(server.disk, shard)
      this.supervise(server)
      server.boot()
    }
    await this.until(() => (added.every(({ isReady }) => isReady) ? null : 'a new server does not start'))
    const ids = added.map(idOf)
    this.journal.moves++
    await this.repeat(op =>
      addShard(
        op,
        added.map(({ host }) => ({ host, port: PORT })),
        {},
      ),
    )
    operator.reshard(slotOf(world.random.pick(lists)), added[0]!)
    await this.until(() => this.unrest())
    const scene = { shards, dice: world.random, ms: world.random.pick([50, 800]) }
    const victim = shards.leaderOf(world.random.pick([shard, world.random.below(shard)]))!
    world.time.after(world.random.below(150), () => world.note('*', `FAULT ${strike(scene, victim)}`))
    this.journal.moves++
    await this.repeat(op => removeNodes(op, ids))
    for (const server of added) shards.servers.splice(shards.servers.indexOf(server), 1)[0]!.kill()
    damage.pop()
    world.note('*', 'the new shard has left')
    await this.step()
    await this.until(() => this.unrest())
  }

  /** Until the tool has succeeded. */
  private async repeat(work: (op: Operation) => Promise<unknown>): Promise<void> {
    let [isRunning, problem] = [false, 'the tool has not ended' as string | null]
    let crash: unknown
    const fail = (error: unknown): void => {
      if (error instanceof Mistake) problem = error.message
      else crash = error
    }
    await this.until(() => {
      if (crash !== undefined) throw crash
      if (problem === null || isRunning) return problem
      isRunning = true
      startTool(this.shards, work)
        .then(() => (problem = null), fail)
        .finally(() => (isRunning = false))
      return problem
    })
  }
}
