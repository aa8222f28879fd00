/*
 * The same sequence of events on redis-sentinel and on ours: which events subscribers receive, which ones the
 * notification script receives, their texts, and the arguments of the reconfiguration script. Two sentinels
 * watch a primary with two replicas; the second one never considers a server down, so the first one always
 * leads. Both groups run at the same time.
 */
import { chmodSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import { afterAll, beforeAll, expect, test } from 'vitest'
import {
  Cluster,
  host,
  masterName,
  type Node,
  primaryPort,
  settled,
} from '../integration/sentinel/sentinel-fixture.ts'
import { until } from '../support/appliance.ts'
import { freePort } from '../support/free-port.ts'

class World {
  readonly cluster = new Cluster()
  readonly real: boolean
  /** Ports by their name in the compared texts. */
  readonly names = new Map<number, string>()
  readonly servers: Node[] = []
  readonly sentinels: Node[] = []
  /** "event payload" as subscribers received it. */
  readonly heard = new Set<string>()
  private readonly ears: Redis[] = []
  private ended = false

  constructor(real: boolean) {
    this.real = real
  }

  async start(): Promise<void> {
    for (const name of ['primary', 'first', 'second']) {
      const primary = this.servers[0]?.port
      const priority = name === 'first' ? '10' : '100'
      const node = this.cluster.server(
        'redis',
        await this.port(name),
        primary,
        '--replica-priority',
        priority,
      )
      await node.start()
      this.servers.push(node)
    }
    for (const name of ['leader', 'observer']) await this.startSentinel(name)
    await settled(this.sentinels, 2)
  }

  private async startSentinel(name: string): Promise<void> {
    const lines = [
      `sentinel monitor ${masterName} ${host} ${this.servers[0]!.port} 1`,
      `sentinel down-after-milliseconds ${masterName} ${name === 'leader' ? 2000 : 60_000}`,
      `sentinel failover-timeout ${masterName} 2500`,
      `sentinel notification-script ${masterName} ${this.script('notified')}`,
      `sentinel client-reconfig-script ${masterName} ${this.script('reconfigured')}`,
    ]
    if (!this.real) lines.push(`sentinel fast-detection ${masterName} no`)
    const port = await this.port(name)
    const file = join(this.cluster.directory, `${name}.conf`)
    writeFileSync(file, `${[`port ${port}`, `bind ${host}`, ...lines].join('\n')}\n`)
    const node = this.cluster.sentinelOn(file, port, this.real)
    this.sentinels.push(node)
    await node.start()
    const ear = new Redis({ port, host, retryStrategy: () => 50, maxRetriesPerRequest: null })
    ear.on('error', () => {})
    ear.on('pmessage', (_pattern, channel: string, text: string) => this.hear(`${channel} ${text}`))
    this.ears.push(ear)
    await ear.psubscribe('*')
  }

  private async port(name: string): Promise<number> {
    const port = await freePort()
    this.names.set(port, name)
    return port
  }

  /** A script that writes its arguments to a file. */
  private script(name: string): string {
    const path = join(this.cluster.directory, `${name}.sh`)
    writeFileSync(path, `#!/bin/sh\nprintf '%s\\n' "$#: $*" >> ${join(this.cluster.directory, name)}\n`)
    chmodSync(path, 0o755)
    return path
  }

  /** The calls of a script, each once. */
  calls(name: string): Set<string> {
    const path = join(this.cluster.directory, name)
    const text = existsSync(path) ? readFileSync(path, 'utf8') : ''
    return new Set(
      text
        .split('\n')
        .filter(Boolean)
        .map(line => this.named(line)),
    )
  }

  /**
   * Without the parts that differ from run to run, including the number of attempts when no replica can be
   * promoted.
   */
  private named(text: string): string {
    return text
      .replace(/\b\d{5}\b/g, port => this.names.get(Number(port)) ?? port)
      .replace(/\b[0-9a-f]{40}\b/g, 'ID')
      .replace(/(\+new-epoch|\+vote-for-leader ID) [2-9]/, '$1 LATER')
  }

  async hears(pattern: RegExp): Promise<void> {
    await until(
      `${this.real ? 'real' : 'ours'}: ${pattern}`,
      () => [...this.heard],
      all => all.some(text => pattern.test(text)),
    )
  }

  /** A reset ends the sequence; what the sentinel discovers afterwards is not compared. */
  private hear(text: string): void {
    if (this.ended) return
    this.heard.add(this.named(text))
    this.ended = text.startsWith('+reset-master')
  }

  /**
   * Discards the events received so far; the reply to a PING arrives after everything that was published
   * before it.
   */
  async forget(): Promise<void> {
    await Promise.all(this.ears.map(ear => ear.ping()))
    this.heard.clear()
  }

  ask(...words: (string | number)[]): Promise<unknown> {
    return this.sentinels[0]!.ask('SENTINEL', ...words)
  }

  deafen(): void {
    for (const ear of this.ears) ear.disconnect()
  }

  async close(): Promise<void> {
    this.deafen()
    await this.cluster.close()
  }
}

async function live(world: World): Promise<void> {
  const [primary, first, second] = world.servers as [Node, Node, Node]
  for (const sentinel of world.sentinels) await sentinel.ask('SENTINEL', 'DEBUG', 'info-period', 1000)
  await world.forget()
  await world.ask('SET', masterName, 'parallel-syncs', 2, 'auth-pass', 'secret', 'auth-pass', '')
  await world.ask('SET', masterName, 'rename-command', 'FLUSHALL', 'gone')
  await world.ask('MONITOR', 'another', host, 1, 1)
  await world.ask('REMOVE', 'another')
  await primary.kill()
  for (const sentinel of world.sentinels)
    await until(
      'it follows',
      () => primaryPort(sentinel),
      port => port === first.port,
    )
  await world.hears(/^\+sdown slave .*primary @ mymaster .* first$/)
  await second.kill()
  await world.hears(/^\+sdown slave .*second @ mymaster .* first$/)
  await second.start()
  await world.hears(/^-sdown slave .*second/)
  await world.hears(/^\+reboot slave .*second/)

  await Promise.all([first.kill(), second.kill()])
  await world.hears(/^-failover-abort-no-good-slave/)
  await world.ask('RESET', masterName)
  await world.hears(/^\+reset-master/)
  world.deafen()
  await until(
    'the scripts are done',
    () => world.ask('PENDING-SCRIPTS'),
    reply => Array.isArray(reply) && reply.length === 0,
  )
}

let worlds: [World, World]

beforeAll(async () => {
  worlds = [new World(true), new World(false)]
  await Promise.all(worlds.map(world => world.start()))
  await Promise.all(worlds.map(live))
})

afterAll(() => Promise.all(worlds.map(world => world.close())))

function compare(sets: [Set<string>, Set<string>]): string[] {
  const [real, ours] = sets
  const missing = [...real].filter(text => !ours.has(text)).map(text => `Redis only: ${text}`)
  const surplus = [...ours].filter(text => !real.has(text)).map(text => `ours only: ${text}`)
  return [...missing, ...surplus].sort()
}

test('subscribers hear the same', () => {
  expect(compare([worlds[0].heard, worlds[1].heard])).toEqual([])
})

test('the notification script is called with the same', () => {
  expect(compare([worlds[0].calls('notified'), worlds[1].calls('notified')])).toEqual([])
})

test('the reconfiguration script is called with the same', () => {
  expect(compare([worlds[0].calls('reconfigured'), worlds[1].calls('reconfigured')])).toEqual([])
})
