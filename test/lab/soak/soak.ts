/*
 * `holdfast up` under traffic and faults. A killed process forgets its leaks, so only the third server and
 * the third sentinel are ever killed. All others must live for the whole run.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { BACKUPS, host, masterName, type Node, proxyIn } from '../../../cli/core/local/layout.ts'
import { privateBytes } from '../../benchmark/process-usage.ts'
import { Connection } from '../appliance/connection.ts'
import { kill, pidOf, proxyPort, startUp, type Up } from '../appliance/up.ts'
import { now, until } from '../clock.ts'
import { limit } from './cpu-limit.ts'
import { quantile } from './flatness.ts'
import { Traffic } from './traffic.ts'
import { mebibytesIn, type Sample, usageOf } from './usage.ts'

export const mortals = ['server-3', 'sentinel-3']

/** In their turn. */
export const soakFaults = [
  'kill-primary',
  'kill-sentinel',
  'freeze-primary',
  'handover',
  'kill-replica',
  'freeze-replica',
] as const

/** Three times down-after. */
const freezeMs = 3000

const maxmemoryMebibytes = 32
/** The bound of docs/memory.md: the data, the runtime, the proxy's messages and the archiver. */
const mostMebibytes = 1.15 * maxmemoryMebibytes + 176 + 64 + 64

interface Watched {
  name: string
  pidPath: string
  /** Where its files are. */
  directory: string
  port?: number
}

export class Soak {
  private readonly up: Up
  private readonly traffic: Traffic
  private readonly sentinel: Connection
  private readonly pids: Map<Watched, number>

  private constructor(up: Up, directory: string, rate: number) {
    this.up = up
    this.traffic = new Traffic(rate)
    this.sentinel = new Connection(host, up.nodes.find(({ kind }) => kind === 'sentinel')!.port)
    const proxy = { ...proxyIn(up.dataDirectory), port: proxyPort }
    const supervisor = { name: 'supervisor', pidPath: up.pidPath, directory: join(directory, 'up.log') }
    this.pids = new Map([...up.nodes, proxy, supervisor].map(each => [each, pidOf(each)]))
  }

  static async start(directory: string, rate: number, cgroup: string | undefined): Promise<Soak> {
    const up = await startUp(
      directory,
      '--maxmemory',
      `${maxmemoryMebibytes}mb`,
      '--set',
      'maxmemory-policy=volatile-lru',
      '--set',
      'backup-max-size=1gb',
    )
    const proxy = new Connection(host, proxyPort)
    await proxy.demand('DBSIZE').finally(() => proxy.close())
    const soak = new Soak(up, directory, rate)
    if (cgroup !== undefined) for (const pid of soak.pids.values()) limit(cgroup, pid)
    return soak
  }

  async sample(): Promise<Sample> {
    await this.traffic.check()
    const sample: Sample = {}
    for (const [name, latencies] of this.traffic.latencies) {
      const ms = latencies.splice(0)
      sample[name] = { 'median ms': quantile(ms, 0.5), 'p99 ms': quantile(ms, 0.99) }
    }
    for (const [{ name, directory, port }, pid] of this.pids) {
      if (!existsSync(`/proc/${pid}`)) throw new Error(`${name} has ended by itself`)
      const mebibytes = Math.floor(privateBytes(pid) / 2 ** 20)
      if (mebibytes > mostMebibytes) throw new Error(`${name} exceeds the bound of memory: ${mebibytes} MiB`)
      sample[name] = usageOf(pid, directory)
      if (port !== undefined) sample[name]['median ms'] = await pingMs(port)
    }
    sample.backups = { 'disk MiB': mebibytesIn(join(this.up.dataDirectory, BACKUPS)) }
    return sample
  }

  /** Returns when all is healthy again, with the longest that a step of an application has taken, ms. */
  async strike(fault: (typeof soakFaults)[number]): Promise<number> {
    const [first, second] = this.up.nodes
    const [server, sentinel] = this.up.nodes.filter(({ name }) => mortals.includes(name))
    const primary = await this.primary()
    const replica = primary === first ? second : first
    await {
      'kill-primary': () => this.promote(server).then(() => this.kill(server)),
      'kill-sentinel': () => this.kill(sentinel),
      'freeze-primary': () => this.freeze(primary),
      handover: () => this.promote(replica),
      'kill-replica': () => this.kill(server),
      'freeze-replica': () => this.freeze(replica),
    }[fault]()
    await this.traffic.check()
    await until(() => this.up.objection('status'))
    return [...this.traffic.latencies.values()].flatMap(ms => ms.splice(0)).reduce((a, b) => Math.max(a, b))
  }

  /** Compares the servers' data. @returns what was done */
  async finish(): Promise<Record<string, number>> {
    const objection = await this.up.objection('verify')
    if (objection !== undefined) throw new Error(objection)
    await this.sample()
    const servers = this.up.nodes.filter(({ kind }) => kind === 'server')
    const infos = await Promise.all(servers.map(({ port }) => new Connection(host, port).info('stats')))
    return {
      ...this.traffic.counts,
      evictions: infos.reduce((sum, info) => sum + Number(info.evicted_keys), 0),
    }
  }

  private async primary(): Promise<Node> {
    const [, port] = (await this.sentinel.demand(
      'SENTINEL',
      'GET-MASTER-ADDR-BY-NAME',
      masterName,
    )) as string[]
    return this.up.nodes.find(node => node.port === Number(port))!
  }

  private async promote(node: Node): Promise<void> {
    await until(async () => {
      if ((await this.primary()) === node) return undefined
      const reply = await this.sentinel.ask('SENTINEL', 'FAILOVER', masterName, 'TO', host, node.port)
      return sleep(1000, `${node.name} is not promoted (${reply})`)
    })
    await this.traffic.check()
  }

  private async kill(node: Node): Promise<void> {
    await kill(node)
    await pingMs(node.port)
    this.pids.set(node, pidOf(node))
  }

  /** The applications must go on without it. */
  private async freeze(node: Node): Promise<void> {
    process.kill(pidOf(node), 'SIGSTOP')
    await sleep(freezeMs)
    await this.traffic.check()
    process.kill(pidOf(node), 'SIGCONT')
  }
}

/** The median of five. It waits for a process that is starting. */
async function pingMs(port: number): Promise<number> {
  const connection = new Connection(host, port)
  const times: number[] = []
  while (times.length < 5) {
    const began = now()
    await connection.demand('PING')
    times.push(now() - began)
  }
  connection.close()
  return quantile(times, 0.5)
}
