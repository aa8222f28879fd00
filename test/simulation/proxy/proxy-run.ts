/*
 * A quorum run in which applications also go through two proxies: one that reaches every host, and one that a
 * partition treats like a server.
 */
import { count } from '../checkers/excuses.ts'
import { demand } from '../checkers/violation.ts'
import type { QuorumPlan } from '../quorum/plan.ts'
import { QuorumRun } from '../quorum/quorum-run.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'
import { Application, type Complaint } from './application.ts'
import { Subscriber } from './subscriber.ts'

export interface ProxyPlan extends QuorumPlan {
  readonly proxies: true
}

/** Longer than a run may take to heal. */
const CONFIG = 'hold-timeout 200000'
const SNAPSHOT = /Starting BGSAVE|(saving|rewriting) started|Saving the final RDB|DB saved/
const LOAD = /Done loading RDB|DB loaded from/
/** The time that the applications have for their last replies, when the appliance has healed. */
const LAST_REPLIES_MS = 10_000

export class ProxyRun extends QuorumRun {
  private readonly applications: (Application | Subscriber)[] = []
  private readonly proxies: ProxyMachine[] = []
  private readonly lives = new Set<{ readonly alive: boolean } | null>()
  /** When the latest snapshot began; and the latest before some server has loaded one. */
  private snapshotAt = -1
  private loadedSnapshotAt = -1

  protected override step(): void {
    super.step()
    for (const { life } of this.appliance.servers) this.lives.add(life)
    if (!this.history.isPromised || this.applications.length > 0) return
    const { world, sentinels, servers } = this.appliance
    world.network.beside.set('10.0.3.2', world.random.pick(servers).host)
    world.onNote.add((_who, text) => {
      if (SNAPSHOT.test(text)) this.snapshotAt = world.time.now
      if (LOAD.test(text)) this.loadedSnapshotAt = this.snapshotAt
    })
    for (const host of ['10.0.3.1', '10.0.3.2']) {
      const proxy = new ProxyMachine(world, host, sentinels, CONFIG)
      proxy.boot()
      this.proxies.push(proxy)
      this.launch(proxy)
    }
    this.subscribe(this.proxies)
    this.subscribe(this.proxies.toReversed())
  }

  protected override stopOthers(): void {
    const { time } = this.appliance.world
    this.step()
    const until = time.now + LAST_REPLIES_MS
    for (const each of this.applications) each.stop()
    while (time.now < until && !this.applications.every(({ isDone }) => isDone)) this.step()
    for (const each of this.applications) if (!each.isDone) each.complain('a reply or an element never comes')
  }

  protected override acknowledged(): number {
    return this.applications.reduce((sum, { answered }) => sum + answered, 0)
  }

  private launch(proxy: ProxyMachine): void {
    const name = `app${this.applications.length}`
    const application = new Application(this.appliance.world, proxy.host, name, complaint => {
      this.judge(proxy, name, complaint)
      if (!application.isStopping) this.launch(proxy)
    })
    this.applications.push(application)
  }

  private subscribe(proxies: ProxyMachine[]): void {
    const name = `sub${this.applications.length}`
    const hosts = proxies.map(({ host }) => host)
    const subscriber = new Subscriber(this.appliance.world, hosts, name, complaint => {
      this.judge(proxies.find(({ reasons }) => reasons.has(complaint.addr!)) ?? proxies[0]!, name, complaint)
      if (!subscriber.isStopping) this.subscribe(proxies)
    })
    this.applications.push(subscriber)
  }

  private judge(proxy: ProxyMachine, name: string, { text, addr, sentAt }: Complaint): void {
    // The fault `reset` has struck between the application and its proxy.
    if (addr !== null && text !== 'closed') return
    if (this.losses.isAccepted) return count(this.tally, 'accepted loss')
    const ended = [...this.lives].filter(life => life?.alive === false).length
    if (ended >= 2 && text.includes('may have hung or ended a server')) return count(this.tally, 'two deaths')
    demand(addr !== null, 'exactly once', () => `${name}: ${text}`)
    const reason = proxy.reasons.get(addr!)
    const isStated = /unknown-outcome|missed-messages/.test(`${reason}`) && sentAt <= this.loadedSnapshotAt
    demand(isStated, 'stays open', () => `${proxy.host} has closed a connection of ${name}: ${reason}`)
    count(this.tally, 'reply in a snapshot')
  }
}
