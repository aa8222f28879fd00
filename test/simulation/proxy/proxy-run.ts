/*
 * A quorum run in which applications also go through two proxies: one that reaches every host, and one that a
 * partition treats like a server.
 */
import type { QuorumPlan } from '../quorum/plan.ts'
import { QuorumRun } from '../quorum/quorum-run.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'
import { Application, type Complaint } from './application.ts'
import { Complaints } from './complaints.ts'
import { Subscriber } from './subscriber.ts'

export interface ProxyPlan extends QuorumPlan {
  readonly proxies: true
}

/** Longer than a run may take to heal. */
const CONFIG = 'hold-timeout 200000'
/** The time that the applications have for their last replies, when the appliance has healed. */
const LAST_REPLIES_MS = 10_000

export class ProxyRun extends QuorumRun {
  private readonly applications: (Application | Subscriber)[] = []
  private readonly proxies: ProxyMachine[] = []
  private readonly complaints = new Complaints(this.appliance, this.tally)

  protected override step(): void {
    super.step()
    this.complaints.look()
    if (!this.history.isPromised || this.applications.length > 0) return
    const { world, sentinels, servers } = this.appliance
    world.network.beside.set('10.0.3.2', world.random.pick(servers).host)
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

  private judge(proxy: ProxyMachine, name: string, complaint: Complaint): void {
    this.complaints.judge(proxy, name, complaint, this.losses.isAccepted)
  }
}
