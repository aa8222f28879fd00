/*
 * Applications that have only URLs, and timeouts that outlast a failover. Each submits numbered jobs
 * through one proxy and runs them through the other: a plain client with INCR and RPUSH, and with BLPOP.
 * A message, a read or a step of a scan also counts as a job. The journal has these lines:
 *
 *   accepted <job> <the server's count, or -> <sent> <acknowledged>
 *   ran <job>
 *   surveyed <the command that has gone through all of its data> <begun>
 *   error <text>
 */
import type { ChildProcess } from 'node:child_process'
import { openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { python } from '../clients/client.ts'
import { now } from '../clock.ts'
import type { DeploymentName } from '../deployment.ts'
import type { Write } from '../history.ts'
import type { Host } from '../network.ts'

const inNode = (name: string) => [process.execPath, 'application.ts', name]
const inPython = (...args: string[]) => [python, '-B', ...args]

const programs = {
  ioredis: [inNode('ioredis')],
  'node-redis': [inNode('node-redis')],
  'redis-py': [inPython('application.py', 'redis-py')],
  BullMQ: [inNode('BullMQ')],
  Celery: [
    inPython('application.py', 'Celery'),
    inPython('-m', 'celery', '-A', 'application', 'worker', '--concurrency', '2'),
  ],
  Sidekiq: [
    ['ruby', 'application.rb'],
    ['sidekiq', '--require', './application.rb', '--concurrency', '2'],
  ],
  'large-jobs': [inNode('large-jobs')],
  'large-values': [inNode('large-values')],
  scans: [inNode('scans')],
  messages: [inNode('messages')],
  counters: [inNode('counters')],
  subscriber: [inNode('subscriber')],
}

type Name = keyof typeof programs
const forShards: Name[] = ['counters', 'subscriber']
/** Only these commands notice a loss of data that no job touches, and each takes seconds to come round. */
const surveys: Partial<Record<Name, string[]>> = {
  scans: ['SCAN', 'SSCAN', 'HSCAN', 'ZSCAN', 'KEYS'],
  counters: ['MGET'],
}

/** Nine nodes and their operator leave less of the processors. */
export const applicationNames: Record<DeploymentName, Name[]> = {
  sentinels: (Object.keys(programs) as Name[]).filter(name => !forShards.includes(name)),
  cluster: ['ioredis', 'BullMQ', 'scans', ...forShards],
}

export interface Account {
  name: string
  jobs: number
  errors: string[]
  /** Connections that have ended, as the kernel tells: some libraries reconnect silently. */
  reconnects: number
  /** How often the server's count has not risen by exactly one. */
  miscounted: number
  lost: number
  repeated: number
}

export class Application {
  readonly account: Account
  readonly host: Host
  /** Since the lab has last emptied it. */
  readonly writes: Write[] = []
  private readonly children: ChildProcess[]
  private readonly journal: number
  private readonly ran = new Set<number>()
  private readonly waiting = new Set<number>()
  /** By the command, when its last complete survey began. */
  private readonly surveyed: Map<string, number>
  private connections = new Set<string>()
  private count = 0
  private readAt = 0
  private ranAfter = 0
  private unfinishedLine = ''

  /**
   * @param host has no other connections
   * @param slowness multiplies the pauses between the jobs of those in Node
   */
  constructor(name: Name, host: Host, urls: string[], directory: string, slowness: number) {
    const [path, log] = [join(directory, `${name}.journal`), openSync(join(directory, `${name}.log`), 'a')]
    this.account = { name, jobs: 0, errors: [], reconnects: 0, miscounted: 0, lost: 0, repeated: 0 }
    this.host = host
    this.surveyed = new Map(surveys[name]?.map(command => [command, 0]))
    this.journal = openSync(path, 'w+')
    this.children = programs[name].map((command, at) => {
      const env = {
        ...process.env,
        REDIS_URL: urls[at],
        OTHER_URL: urls[1 - at],
        JOURNAL: path,
        SLOWNESS: `${slowness}`,
      }
      return host.spawn(command, { cwd: import.meta.dirname, env, stdio: ['ignore', log, log] })
    })
  }

  /** Whether it has submitted a job after this time, and was seen to run one. */
  hasWorkedSince(time: number): boolean {
    this.read()
    return this.ranAfter > time && this.writes.some(({ sent }) => sent > time)
  }

  /**
   * After the last fault and the last move: waits for the accepted jobs, and for surveys that begin from now on.
   * A job that has not run by then is lost.
   */
  async finish(patienceMs = 120_000): Promise<Account> {
    this.read()
    const [since, due] = [now(), new Set(this.waiting)]
    const left = (): number => due.intersection(this.waiting).size
    const unfinished = (): string[] => [...this.surveyed].flatMap(([name, at]) => (at > since ? [] : name))
    while (left() + unfinished().length > 0 && now() - since < patienceMs) {
      await sleep(50)
      this.read()
    }
    this.countReconnects()
    const errors = [
      ...this.account.errors,
      ...unfinished().map(name => `error the last ${name} has not ended`),
    ]
    return { ...this.account, errors, lost: left() }
  }

  countReconnects(): void {
    // Before shards it is closed when slot 0 moves.
    if (this.account.name === 'subscriber') return
    const open = this.host.connections()
    this.account.reconnects += this.connections.difference(open).size
    this.connections = open
  }

  private read(): void {
    if (this.children.some(child => (child.exitCode ?? child.signalCode) !== null))
      throw new Error(`a process of ${this.account.name} has exited`)
    const lines = (this.unfinishedLine + readFileSync(this.journal, 'utf8')).split('\n')
    this.unfinishedLine = lines.pop()!
    for (const line of lines) this.enter(line)
    this.readAt = now()
  }

  private enter(line: string): void {
    const { account } = this
    const [word, value = '', count, sent, acknowledged] = line.split(' ')
    const job = Number(value)
    if (word === 'error') account.errors.push(line)
    if (word === 'surveyed') this.surveyed.set(value, Number(count))
    if (word === 'ran') {
      if (this.ran.has(job)) account.repeated++
      this.ran.add(job)
      this.ranAfter = this.readAt
      this.waiting.delete(job)
    }
    if (word !== 'accepted') return
    account.jobs++
    if (count !== '-' && Number(count) !== this.count + 1) account.miscounted++
    this.count = Number(count)
    if (!this.ran.has(job)) this.waiting.add(job)
    this.writes.push({ value, sent: Number(sent), acknowledged: Number(acknowledged), server: '' })
  }
}
