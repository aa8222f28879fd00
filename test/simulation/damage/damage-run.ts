/* A run in which files are damaged at chosen moments. It has no operator. */
import { ALARM, type Harm, type Image, imageOf, inflict } from '../../support/harms.ts'
import { HARMED } from '../checkers/alarms.ts'
import { listAt } from '../checkers/data.ts'
import { count } from '../checkers/excuses.ts'
import { difference } from '../checkers/health.ts'
import { checkLists, costOf } from '../checkers/lists.ts'
import type { Append } from '../checkers/operation.ts'
import { toldList } from '../checkers/values.ts'
import { demand, Violation } from '../checkers/violation.ts'
import { checkWriters } from '../checkers/writers.ts'
import { Proxies } from '../proxy/proxies.ts'
import { infoAt, statusOf } from '../quorum/status.ts'
import { type Hooks, RESTART_MS, Run } from '../scenarios/run.ts'
import { harmedDisks, isStrain } from '../scenarios/strains.ts'
import type { Machine } from '../world/machine.ts'
import { VirtualMedium } from '../world/medium.ts'
import { SeededRandom } from '../world/random.ts'
import { ACCIDENTS, DAMAGES, type Script } from './faults.ts'
import { type Client, type Group, groupOf } from './groups.ts'
import type { DamageFault, DamagePlan } from './plan.ts'
import { Rollback } from './rollback.ts'

/** A deployment that may stop, and says why, counts as stopped after this long. */
const STOPPED_MS = 8000
/** A longer wait is no reason for a long history. */
const PATIENCE_MS = 2000
/** The longest that a client waits for a reply. */
const REPLY_MS = 1300

const isUnrepaired = (server: Machine): boolean =>
  infoAt(server, 'persistence').includes('damage_unrepaired:1')

export class DamageRun extends Run<DamagePlan> {
  private readonly group: Group
  private readonly past = new Map<Machine, Image[]>()
  private readonly harmed = new Set<Machine>()
  private readonly rollback: Rollback | null
  private readonly proxies: Proxies | undefined
  private clients: Client[] = []
  /** The writes that all members had on their disks before the first fault. */
  private early: Append[] = []
  private unfinishedFaults = 0
  private faultsEndedAt = 0

  constructor(plan: DamagePlan, hooks: Hooks) {
    const group = groupOf(plan)
    super(group.deployment ?? group, plan, hooks)
    this.group = group
    this.audit(group.lists, group.operations)
    const { extent, mode, victim } = plan.damage
    const grounds = (isUnsure: boolean) =>
      this.rollback?.at ? 'rollback' : isUnsure && mode === 'no' && 'closed without a quorum'
    this.proxies = plan.proxies && new Proxies(group.deployment!, plan, this.tally, grounds)
    this.rollback = extent === 'rollback' ? new Rollback(this.group, this.group.members[victim]!) : null
    for (const server of this.group.members) {
      let failures = 0
      server.onCreate = node => hooks.created?.(node, server)
      server.onReady = () => (failures = 0)
      server.onExit = () => this.group.bootIn(server, RESTART_MS * 2 ** failures++)
    }
  }

  protected acknowledged(): number {
    return this.confirmed().length
  }

  protected async toTheEnd(): Promise<Violation[]> {
    const { group, plan } = this
    const { world } = group
    await this.prepare()
    const strains = plan.faults.filter(({ kind }) => isStrain(kind))
    const faults = plan.faults.filter(({ kind }) => !isStrain(kind))
    this.schedule(strains, () => null)
    this.unfinishedFaults = faults.length
    for (const fault of faults) world.time.after(fault.atMs, () => this.play(this.scriptOf(fault)))
    while (this.unfinishedFaults > 0) await this.step()
    world.note('*', 'the faults have ended')
    const end = world.time.now
    this.faultsEndedAt = end
    let wrong = await this.until(
      () => this.illness() ?? (this.isServed() ? null : 'no write is acknowledged'),
    )
    this.healedAfterMs = world.time.now - end
    if (wrong === null) await this.proxies?.stop(() => this.step())
    for (const client of this.clients) client.stop()
    await this.pass(wrong === null ? this.stepMs : REPLY_MS)
    wrong ??= await this.settle(() => this.illness() ?? difference({ servers: group.members }))
    return [...this.checkHistory(wrong === null), ...this.checkStop(wrong)]
  }

  /** Leaves data in a snapshot, in a base and in the log behind it, and earlier versions of all. */
  private async prepare(): Promise<void> {
    const { group } = this
    await group.start()
    const wrong = await this.until(() => this.illness())
    demand(wrong === null, 'healing', () => `before the first fault: ${wrong}`)
    this.clients = group.startClients()
    await this.until(() => (this.confirmed().length > 2 ? null : 'no write is acknowledged'))
    this.early = this.confirmed()
    for (const line of ['BGSAVE', 'BGREWRITEAOF']) {
      for (const server of group.members) group.command(server, line)
      group.manners.sizes.push(3000)
      await this.pass(2 * this.stepMs)
    }
  }

  private scriptOf({ kind, harm, ms, dice: seed }: DamageFault): Script {
    const { group } = this
    const { extent, mode } = this.plan.damage
    const victim = group.members[this.plan.damage.victim]!
    const damage = (atLog?: number): void => {
      // The script must draw the same numbers with and without damage.
      const dice = new SeededRandom(~seed)
      const others = group.members.filter(each => each !== victim && extent === 'several' && dice.chance(0.7))
      if (harm !== undefined) for (const server of [victim, ...others]) this.harm(server, harm, dice, atLog)
    }
    group.world.note('*', `FAULT ${kind} (${ms} ms)`)
    const scene = { group, victim, dice: new SeededRandom(seed), ms, isSynced: mode === 'fsync', damage }
    return { ...DAMAGES, ...ACCIDENTS }[kind](scene)
  }

  private play(script: Script): void {
    const next = script.next()
    if (next.done) this.unfinishedFaults--
    else this.group.world.time.after(next.value, () => this.play(script))
  }

  private harm(server: Machine, harm: Harm, dice: SeededRandom, atLog?: number): void {
    const done = inflict(harm, new VirtualMedium(server.disk), this.past.get(server)!, dice, atLog)
    if (done === null) return
    this.harmed.add(server)
    harmedDisks.add(server.disk)
    if (this.rollback !== null) this.rollback.at ??= this.group.world.time.now
    this.group.world.note('*', `${HARMED} ${server.host} ${done}`)
  }

  private checkHistory(isWhole: boolean): Violation[] {
    const { group } = this
    const { operations } = group
    const finalOf = (list: string) =>
      isWhole ? listAt(group.primary()!.node, list) : toldList(operations, list)
    const lists = new Map(group.lists.map(list => [list, finalOf(list)]))
    const hasLoss = this.plan.damage.mode === 'no' || this.rollback !== null
    if (isWhole) this.ending = { servers: group.servers, operations, lists, hasLoss }
    if (this.plan.damage.mode === 'no')
      return checkLists(this.early, lists).filter(({ rule }) => rule === 'lost')
    const isOfHoles = ({ rule }: Violation): boolean => !isWhole && ['invented', 'duplicated'].includes(rule)
    const loss = this.rollback?.loss([...lists.values()].flat()) ?? null
    count(this.tally, 'rollback', costOf(operations, loss))
    return [
      ...checkLists(operations, lists, loss).filter(each => !isOfHoles(each)),
      ...checkWriters(operations),
    ]
  }

  private checkStop(wrong: string | null): Violation[] {
    if (wrong === null) return []
    if (!this.mayStop()) return [new Violation(this.harmed.size > 1 ? 'silent stop' : 'healing', wrong)]
    count(this.tally, 'damaged majority')
    return []
  }

  private isServed(): boolean {
    return this.confirmed().at(-1)!.invokedAt >= this.faultsEndedAt
  }

  /** Several members are damaged, and one that is still out of order has said so. */
  private mayStop(): boolean {
    const { trace } = this.group.world
    const explains = (server: Machine): boolean =>
      (!server.isReady || isUnrepaired(server) || !statusOf(server).isIntact) &&
      trace.some(line => line.includes(ALARM) && line.trim().split(' ')[1] === server.host)
    return this.harmed.size > 1 && this.harmed.keys().some(explains)
  }

  private confirmed(): Append[] {
    const appends = this.group.operations.filter(each => each.kind === 'append')
    return appends.filter(({ outcome }) => outcome === 'acknowledged')
  }

  private illness(): string | null {
    const { members } = this.group
    const refusing = members.find(({ exitCode }) => exitCode)
    if (refusing !== undefined) return `${refusing.host} has exited: ${refusing.log.at(-1)}`
    const unrepaired = members.find(server => server.isReady && isUnrepaired(server))
    return unrepaired ? `${unrepaired.host} has unrepaired damage` : this.group.illness()
  }

  protected override async until(problem: () => string | null): Promise<string | null> {
    for (let waitedMs = 0; ; waitedMs += this.stepMs) {
      const wrong = problem()
      if (wrong === null || waitedMs >= this.healingMaxMs) return wrong
      if (waitedMs > 0 && waitedMs % STOPPED_MS === 0 && this.mayStop()) return wrong
      if (waitedMs === PATIENCE_MS) for (const client of this.clients) client.slowdown = 10
      if (waitedMs < PATIENCE_MS || waitedMs % PATIENCE_MS === 0) await this.step()
      else await this.world.pass(this.stepMs)
    }
  }

  protected look(): void {
    this.proxies?.look(this.clients.length > 0)
    this.rollback?.look()
    for (const server of this.group.members)
      this.past.getOrInsert(server, []).push(imageOf(new VirtualMedium(server.disk)))
  }
}
