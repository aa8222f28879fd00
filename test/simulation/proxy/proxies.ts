/*
 * The part of a run in which applications go through two proxies: one that reaches every host, and one that a
 * partition treats like a server.
 */
import type { Tally } from '../checkers/excuses.ts'
import type { Appliance } from '../scenarios/appliance.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'
import { Application, type Complaint } from './application.ts'
import { Complaints } from './complaints.ts'
import { Subscriber } from './subscriber.ts'

/** Longer than a run may take to heal. */
const CONFIG = 'hold-timeout 200000'
/** The time that the applications have for their last replies, when the appliance has healed. */
const LAST_REPLIES_MS = 10_000

export class Proxies {
  private readonly appliance: Appliance
  private readonly applications: (Application | Subscriber)[] = []
  private readonly complaints: Complaints
  private readonly isLossAccepted: () => boolean

  constructor(appliance: Appliance, tally: Tally, isLossAccepted: () => boolean) {
    this.appliance = appliance
    this.complaints = new Complaints(appliance, tally)
    this.isLossAccepted = isLossAccepted
  }

  get answered(): number {
    return this.applications.reduce((sum, { answered }) => sum + answered, 0)
  }

  /** After each step. They start when the appliance `serves`. */
  look(serves: boolean): void {
    this.complaints.look()
    if (!serves || this.applications.length > 0) return
    const { world, sentinels, servers } = this.appliance
    world.network.beside.set('10.0.3.2', world.random.pick(servers).host)
    const proxies = ['10.0.3.1', '10.0.3.2'].map(host => new ProxyMachine(world, host, sentinels, CONFIG))
    for (const proxy of proxies) {
      proxy.boot()
      this.launch(Application, [proxy])
    }
    this.launch(Subscriber, proxies)
    this.launch(Subscriber, proxies.toReversed())
  }

  async stop(step: () => Promise<void>): Promise<void> {
    const { time } = this.appliance.world
    await step()
    const until = time.now + LAST_REPLIES_MS
    for (const each of this.applications) each.stop()
    while (time.now < until && !this.applications.every(({ isDone }) => isDone)) await step()
    for (const each of this.applications) if (!each.isDone) each.complain('a reply or an element never comes')
  }

  /** Another one takes its place after a complaint. */
  private launch(Kind: typeof Application | typeof Subscriber, proxies: ProxyMachine[]): void {
    const name = `${Kind === Subscriber ? 'sub' : 'app'}${this.applications.length}`
    const hosts = proxies.map(({ host }) => host)
    const complain = (complaint: Complaint): void => {
      const proxy = proxies.find(({ reasons }) => reasons.has(complaint.addr!)) ?? proxies[0]!
      this.complaints.judge(proxy, name, complaint, this.isLossAccepted())
      if (!application.isStopping) this.launch(Kind, proxies)
    }
    const application = new Kind(this.appliance.world, Kind === Subscriber ? hosts : hosts[0], name, complain)
    this.applications.push(application)
  }
}
