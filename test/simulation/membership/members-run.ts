/*
 * A deployment with a record, which an operator founds and changes through faults. No second sync set may
 * serve unless the operator has accepted a loss, and it must end whole, with the voters as its sync set. Without
 * quorum writes it must only end whole. A plan without `voters` makes all servers voters, and has more clients.
 */
import { type Done, names } from '../attempts.ts'
import { illness } from '../checkers/health.ts'
import { demand } from '../checkers/violation.ts'
import { cutOff } from '../quorum/faults.ts'
import { ListClient } from '../quorum/list-client.ts'
import { PATIENCE_MS, QuorumRun } from '../quorum/quorum-run.ts'
import { setIllness } from '../quorum/status.ts'
import { SERVER_PORT } from '../scenarios/appliance.ts'
import type { Hooks } from '../scenarios/run.ts'
import type { VirtualDisk } from '../world/disk.ts'
import type { SeededRandom } from '../world/random.ts'
import { Operator } from './operator.ts'
import { CHANGES, type MembersFaultKind, type MembersPlan } from './plan.ts'

export class MembersRun extends QuorumRun<MembersPlan> {
  private readonly operator = new Operator(this.deployment, this.tally, this.plan.voters)
  /** The IDs of the sets that have served, in order, and the disks of the members that had the last. */
  private readonly served: string[] = []
  private readonly holders = new Set<VirtualDisk>()
  private hasFounded = false
  private acceptedLosses = 0

  constructor(plan: MembersPlan, hooks: Hooks) {
    super({ ...plan, setup: { ...plan.setup, id: plan.up ? undefined : 'one' } }, hooks)
    const { deployment } = this
    this.history.isPromised = 'voters' in plan
    // A founding that is typed when no member's disk is left begins a new deployment.
    this.operator.onFounding = () => {
      const isGone = !deployment.servers.some(({ disk }) => this.holders.has(disk))
      if (isGone && this.hasFounded) this.accept()
      this.hasFounded = true
    }
  }

  protected override async start(): Promise<ListClient[]> {
    const { deployment, history, operator, plan } = this
    for (const host of deployment.hosts) host.boot()
    await deployment.world.pass(100)
    operator.found()
    if (!('voters' in plan)) return this.startClients()
    const clients = (['sentinels', 'sticky', 'any'] as const).map(
      finds => new ListClient(deployment, finds, { finds, appends: 0.7, pauseMs: 150 }, history),
    )
    if (!plan.isEarly) await this.until(() => operator.work)
    return clients
  }

  protected override repair(end: number): string | null {
    const { history, operator, world } = this
    if (this.isOutOfPatience(operator.isKnown ? history.latest?.completedAt : 0)) this.considerLoss()
    operator.complete(world.time.now - end > PATIENCE_MS)
    return this.illness() ?? this.silenceSince(this.actedAt)
  }

  protected override begin(kind: MembersFaultKind, dice: SeededRandom, ms: number): Done {
    const { deployment } = this
    if (CHANGES.includes(kind)) return this.operator.begin(kind, dice)
    if (kind !== 'wiped disks' && kind !== 'halves') return super.begin(kind, dice, ms)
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

  protected override checkSets(): void {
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

  protected override accept(): void {
    this.acceptedLosses++
    super.accept()
  }

  private considerLoss(): void {
    const { deployment, operator } = this
    const { mode, servers } = deployment
    if (!servers.some(({ node }) => (mode === 'no' ? node.deployment.record : node.quorum.governs))) {
      this.accept()
      for (const server of this.everyServer) if (!servers.includes(server)) server.kill()
      operator.foundAnew()
    } else if (mode === 'no') operator.appointHolder()
    else if (this.damage.hasNoMajority()) this.acceptLoss()
    else if (!operator.isKnown) operator.appoint(servers.find(({ node }) => node.quorum.governs))
  }

  protected override illness(): string | null {
    const { deployment, operator } = this
    const wrong =
      (operator.work && `the tool: ${operator.work}`) ??
      illness(deployment) ??
      ('voters' in this.plan ? null : setIllness(deployment))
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
