/*
 * In a sandbox: three hosts with the files of `holdfast init`, HAProxy before their proxies, and the faults.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { RealHost } from '../../jobs/real/host.ts'
import { until } from '../clock.ts'
import { type Host, ip, type Network } from '../network.ts'
import { type Account, Application } from './applications.ts'

const JOBS = 5000
const PASSWORD = 'HOLDFAST_PASSWORD="$(cat holdfast-hosts/secrets/password)"'
/** It is longer than the down-after of `init`. */
const OUTAGE_MS = 10_000
/** A worker pauses for less. */
const IDLE_MS = 15_000

type Unit = RealHost['units'][number]

async function freeze({ child }: Unit, ms: number): Promise<void> {
  child.kill('SIGSTOP')
  await sleep(ms)
  child.kill('SIGCONT')
}

export const FAULTS: Record<string, (host: RealHost, primary: Unit, trial: Trial) => Promise<void>> = {
  async kill(_host, primary) {
    await primary.stop('SIGKILL')
    await sleep(OUTAGE_MS)
    await primary.start()
  },
  freeze: (_host, primary) => freeze(primary, OUTAGE_MS),
  'short-pause': (_host, primary) => freeze(primary, 1500),
  pause: (_host, primary) => freeze(primary, 3500),
  /** The applications still reach the proxy of that host. */
  async partition(host, _primary, { hosts, network }) {
    const [own, others] = [[host], hosts.filter(each => each !== host)]
    await network.drop([own, others], [others, own])
    await sleep(OUTAGE_MS)
    await network.heal()
  },
  async 'rolling-restart'(_host, _primary, trial) {
    for (const host of trial.hosts) {
      for (const unit of host.units) {
        await unit.stop('SIGTERM')
        await unit.start()
      }
      await trial.heal()
    }
  },
}

export class Trial {
  readonly network: Network
  readonly hosts: RealHost[] = []
  private readonly isCluster: boolean
  private desk: RealHost
  private applications: Application[] = []
  private url = ''

  constructor(network: Network, isCluster: boolean) {
    this.network = network
    this.isCluster = isCluster
  }

  async start(directory: string, names: readonly string[]): Promise<void> {
    const { hosts, isCluster, network } = this
    process.chdir(directory)
    await ip(['link set lo up'])
    this.desk = new RealHost(await network.addHost(), false)
    while (hosts.length < 3) hosts.push(new RealHost(await network.addHost(), false))
    const addresses = hosts.map(({ address }) => address)
    const said = await this.desk.shell(`holdfast init --hosts ${addresses} ${isCluster ? '--shards 3' : ''}`)
    await Promise.all(hosts.map(host => host.install(`holdfast-hosts/${host.name}`)))
    await this.desk.shell(
      `${PASSWORD} ${/holdfast (members found|cluster create) (.*\\\n)*.*/.exec(said)[0]}`,
    )
    await this.heal()
    const host = await network.addHost()
    this.balance(host)
    const password = readFileSync('holdfast-hosts/secrets/password', 'utf8').trim()
    this.url = `redis://:${password}@${host.address}:6379/1`
    this.applications = names.map(name => new Application(name, host, this.url))
    await this.work()
  }

  private balance(host: Host): void {
    const port = this.isCluster ? 16378 : 16379
    const servers = this.hosts.map(({ address }, i) => `server proxy${i} ${address}:${port} check`)
    const timeouts = ['timeout connect 1s', 'timeout client 1h', 'timeout server 1h']
    const lines = [
      'listen url',
      'bind :6379',
      'balance roundrobin',
      'option redispatch',
      ...timeouts,
      ...servers,
    ]
    writeFileSync('haproxy.cfg', `${lines.join('\n  ')}\n`)
    host.spawn(['haproxy', '-q', '-db', '-f', 'haproxy.cfg'], { stdio: 'ignore' })
  }

  heal(): Promise<void> {
    const status = `${PASSWORD} holdfast status ${this.hosts[0].address}:${this.isCluster ? 6379 : 26379}`
    return until(() => this.desk.shell(status).then(() => undefined, String), 120_000)
  }

  /** Until each application has had so many jobs confirmed, or else some further ones. */
  private async work(least = 0): Promise<void> {
    for (const each of this.applications) {
      const wanted = least || each.lines('accepted').length + 20
      await until(
        () => (each.lines('accepted').length < wanted ? `${each.name} does not work` : undefined),
        300_000,
      )
    }
  }

  /** That of the applications' database. */
  private async primary(): Promise<[RealHost, Unit]> {
    const password = new URL(this.url).password
    for (const host of this.hosts) {
      for (const unit of host.units.filter(({ kind }) => kind === 'server')) {
        const redis = new Redis(Number(/^port (\d+)/m.exec(unit.config)[1]), host.address, { password })
        const info = await redis.info().finally(() => redis.disconnect())
        if (/^role:master/m.test(info) && /^db1:/m.test(info)) return [host, unit]
      }
    }
    throw new Error('no primary has the database')
  }

  async strike(fault: string): Promise<void> {
    const [host, primary] = await this.primary()
    writeFileSync('HURRY', '')
    await sleep(500)
    await Promise.all([FAULTS[fault](host, primary, this), sleep(500).then(() => rmSync('HURRY'))])
    await this.heal()
    await this.work()
  }

  async finish(): Promise<Account[]> {
    const { applications } = this
    await this.work(JOBS)
    writeFileSync('STOP', '')
    await until(() => applications.find(({ hasStopped }) => !hasStopped)?.name)
    const redis = new Redis(this.url)
    const accounts = (): Promise<Account[]> => Promise.all(applications.map(each => each.account(redis)))
    // What has not run when the workers have stopped making progress is lost.
    const missing = async (): Promise<number> => (await accounts()).reduce((sum, { lost }) => sum + lost, 0)
    for (let [before, now] = [Number.POSITIVE_INFINITY, await missing()]; now > 0 && now < before;) {
      await sleep(IDLE_MS)
      ;[before, now] = [now, await missing()]
    }
    return accounts()
  }
}
