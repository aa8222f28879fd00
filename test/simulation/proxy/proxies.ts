/*
 * The part of a run in which applications go through proxies. The first reaches every host, and a partition
 * treats the second like a server.
 */
import { count, type Excuse, type Tally } from '../checkers/excuses.ts'
import { demand } from '../checkers/violation.ts'
import type { Appliance } from '../scenarios/appliance.ts'
import type { Subject } from '../scenarios/strains.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'
import { Application, type Complaint } from './application.ts'
import { Complaints } from './complaints.ts'
import { Impatient } from './impatient.ts'
import { Subscriber } from './subscriber.ts'

/** Longer than a run may take to heal. */
export const CONFIG = 'hold-timeout 200000'
/** The time that the applications have for their last replies, when the appliance has healed. */
const LAST_REPLIES_MS = 10_000
const LONG_PAUSES_MS = [1, 20, 100, 300]
const RECONNECT_MS = 100

export interface ProxyPlan {
  /** Two with busy applications, or one with applications that pause. */
  readonly proxies?: true | 'one' | undefined
  /** Further clients time out. */
  readonly timeouts?: true | undefined
}

/** What the faults of a run excuse. `isUnsure`: a proxy has closed the connection for what it may have lost. */
type Grounds = (isUnsure: boolean, reason: string, client: object) => Excuse | false

type Site = Subject & Pick<Appliance, 'proxies' | 'sentinels'>

export class Proxies {
  /** What connects to each proxy. */
  Application = Application
  Subscriber = Subscriber
  private readonly appliance: Site
  private readonly applications: (Application | Subscriber)[] = []
  private readonly complaints: Complaints
  private readonly grounds: Grounds
  private readonly tally: Tally
  private readonly areBusy: boolean
  private readonly hasTimeouts: boolean
  private impatient: Impatient | null = null

  constructor(appliance: Site, plan: ProxyPlan, tally: Tally, grounds: Grounds) {
    const { proxies, sentinels, world } = appliance
    this.appliance = appliance
    this.complaints = new Complaints(appliance, tally)
    this.grounds = grounds
    this.tally = tally
    this.areBusy = plan.proxies === true
    this.hasTimeouts = plan.timeouts === true
    while (proxies.length < (this.areBusy ? 2 : 1))
      proxies.push(new ProxyMachine(world, `10.0.3.${proxies.length + 1}`, sentinels, CONFIG))
  }

  get answered(): number {
    return this.applications.reduce((sum, { answered }) => sum + answered, 0)
  }

  /** After each step. They start when the appliance `serves`. */
  look(serves: boolean): void {
    this.complaints.look()
    if (!serves || this.applications.length > 0) return
    const { world, proxies, servers } = this.appliance
    world.network.beside.set('10.0.3.2', world.random.pick(servers).host)
    for (const proxy of proxies) {
      proxy.boot()
      this.launch([proxy])
    }
    this.launch(proxies, this.Subscriber)
    if (this.areBusy) this.launch(proxies.toReversed(), this.Subscriber)
    if (this.hasTimeouts) this.impatient = new Impatient(world, proxies)
  }

  async stop(step: () => Promise<void>): Promise<void> {
    const { time } = this.appliance.world
    await step()
    const until = time.now + LAST_REPLIES_MS
    for (const each of this.applications) each.stop()
    if (this.impatient !== null) this.impatient.isStopping = true
    while (time.now < until && ![this.impatient, ...this.applications].every(each => each?.isDone ?? true))
      await step()
    this.judgeResends()
    for (const each of this.applications) if (!each.isDone) each.complain('a reply or an element never comes')
  }

  private judgeResends(): void {
    const fault = this.impatient?.judge(excuse => count(this.tally, excuse)) ?? null
    const excuse = fault !== null && this.grounds(true, fault, this.impatient!)
    if (excuse) count(this.tally, excuse)
    else demand(fault === null, 'exactly once', () => `with timeouts: ${fault}`)
  }

  /** After `stop`, if the run goes on without applications. */
  hangUp(): void {
    for (const each of this.applications) each.complain('it hangs up', '')
  }

  /** Another one takes its place after a complaint. */
  launch(proxies: ProxyMachine[], Kind: typeof Application | typeof Subscriber = this.Application): void {
    const { world } = this.appliance
    const name = `${Kind === this.Subscriber ? 'sub' : 'app'}${this.applications.length}`
    const hosts = proxies.map(({ host }) => host)
    const again = (): unknown => application.isStopping || this.launch(proxies, Kind)
    const complain = (complaint: Complaint): void => {
      const { addr } = complaint
      const proxy = proxies.find(({ reasons }) => reasons.has(addr!)) ?? proxies[0]!
      const reason = `${proxy.reasons.get(addr!)}`
      const hasEnded = addr !== null && proxies.some(({ isRunning, node }) => !isRunning || node.isDraining)
      const excuse = hasEnded
        ? 'ended proxy'
        : this.grounds(
            /lost-writes|unknown-outcome|missed-mess/.test(reason),
            `${reason} ${complaint.text}`,
            application,
          )
      if (excuse) count(this.tally, excuse)
      else this.complaints.judge(proxy, name, complaint)
      if (hasEnded) world.time.after(RECONNECT_MS, again)
      else again()
    }
    const application = new Kind(world, Kind === this.Subscriber ? hosts : hosts[0], name, complain)
    if (!this.areBusy) application.pausesMs = LONG_PAUSES_MS
    // A host without power closes nothing.
    for (const { life } of proxies) life.atEnd.add(() => application.complain('its proxy has ended', ''))
    this.applications.push(application)
  }
}
