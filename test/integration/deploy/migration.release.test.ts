/*
 * docs/migration.md, followed command by command, there and back, with real servers and sentinels of each
 * peer, while an application writes. Each machine of the page is a directory with two ports here. A witness,
 * which takes no part in the migration, gets the same writes and tells what the data must be.
 */
import { execFile, execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { Redis } from 'ioredis'
import { test } from 'vitest'
import { held, LIBRARY, send } from '../../differential/peer-data.ts'
import { freePorts } from '../../support/free-port.ts'
import { hasOracles, type Oracle, oracleProgram } from '../../support/oracles.ts'
import { node, program } from '../../support/programs.ts'
import { RawClient } from '../../support/raw-client.ts'
import { type ServerProcess, startServer } from '../../support/server-process.ts'
import { fillAll } from '../persistence/saving-fixture.ts'

type Peer = 'redis' | Oracle

const page = readFileSync(join(import.meta.dirname, '../../../docs/migration.md'), 'utf8')
const names = ['redis-1', 'redis-2', 'redis-3', 'holdfast-1', 'holdfast-2']
const old = names.slice(0, 3)
const FAR = 4_102_444_800_000

/** The code blocks below a heading, each with the machines that run it. */
function blocks(heading: string): { machines: string[]; commands: string }[] {
  const chapter = page.slice(page.indexOf(`\n## ${heading}`) + 1).split('\n## ')[0]!
  return [...chapter.matchAll(/```sh ([^\n]*)\n(.*?)```/gs)].map(([, machines, commands]) => ({
    machines: machines!.split(' '),
    commands: commands!,
  }))
}

class Machines {
  readonly peer: Peer
  readonly base: number
  readonly directory = mkdtempSync(join(tmpdir(), 'holdfast-migration-'))

  constructor(peer: Peer, base: number) {
    this.peer = peer
    this.base = base
  }

  serverPort = (name: string) => this.base + names.indexOf(name)
  sentinelPort = (name: string) => this.base + 5 + names.indexOf(name)

  /** The server on a port, for the functions that ask one. */
  at(port: number) {
    const maker = port < this.serverPort('holdfast-1') ? this.peer : 'holdfast'
    return { maker, connect: () => RawClient.connect({ port, patienceMs: 30_000 }) } as ServerProcess
  }

  /** Runs commands of the page, changed so that they work here for a machine. */
  async run(machine: string, commands: string): Promise<void> {
    const server = this.peer === 'redis' ? 'redis-server' : oracleProgram(this.peer)
    const script = commands
      .replaceAll(/^redis-server /gm, `${server} `)
      .replaceAll(/^redis-sentinel (\S+)/gm, `${server} $1 --sentinel`)
      .replaceAll(/^holdfast /gm, `${node} ${program('cli')} `)
      .replaceAll('/etc/redis/', `${join(this.directory, machine)}/`)
      .replaceAll(
        /(redis-\d)([ :])6379/g,
        (_, name, between) => `127.0.0.1${between}${this.serverPort(name)}`,
      )
      .replaceAll('-p 6379', `-p ${this.serverPort(machine)}`)
      .replaceAll('-p 26379', `-p ${this.sentinelPort(machine)}`)
      .replaceAll('sleep 1;', 'sleep 0.2;')
    try {
      await promisify(execFile)('bash', ['-e', '-c', script], {
        cwd: join(this.directory, machine),
        timeout: 90_000,
      })
    } catch (error) {
      const logs = execFileSync('bash', ['-c', 'tail -n 12 */*.log'], { cwd: this.directory })
      throw new Error(
        `${machine}: ${(error as Error).message}\n${(error as { stdout: string }).stdout}\n${logs}`,
      )
    }
  }

  async start(): Promise<void> {
    for (const name of names) {
      const directory = join(this.directory, name)
      mkdirSync(directory)
      const own = `bind 127.0.0.1\ndir ${directory}\n`
      const server = `port ${this.serverPort(name)}\nlogfile server.log\nsave ""\n`
      writeFileSync(join(directory, 'redis.conf'), `${own}${server}repl-diskless-sync-delay 0\n`)
      if (!old.includes(name)) continue
      const sentinel = `port ${this.sentinelPort(name)}\nlogfile sentinel.log\n`
      writeFileSync(
        join(directory, 'sentinel.conf'),
        `${own}${sentinel}sentinel monitor mymaster 127.0.0.1 ${this.base} 2\n`,
      )
      const follows = name === 'redis-1' ? '' : '--replicaof redis-1 6379'
      await this.run(name, `redis-server /etc/redis/redis.conf --daemonize yes ${follows}`)
    }
    await this.run(
      'redis-1',
      'until redis-cli -p 6379 info replication | grep -q connected_slaves:2; do sleep 1; done',
    )
    for (const name of old) await this.run(name, 'redis-sentinel /etc/redis/sentinel.conf --daemonize yes')
    for (const name of old) {
      await this.run(
        name,
        'until redis-cli -p 26379 sentinel ckquorum mymaster | grep -q "^OK 3"; do sleep 1; done',
      )
    }
  }

  stop(): void {
    for (let port = this.base; port < this.base + 8; port++) {
      execFileSync('bash', ['-c', `timeout 5 redis-cli -p ${port} shutdown nosave >/dev/null 2>&1 || true`])
    }
    rmSync(this.directory, { recursive: true, force: true })
  }
}

/**
 * Round `n` of the application. A command that is repeated after a broken connection changes nothing more.
 */
function round(peer: Peer, n: number): string[] {
  const all = [
    `SET count:${n} ${n} PXAT ${FAR + n}`,
    `SETBIT bitmap ${n} 1`,
    `SORT digits LIMIT 0 ${(n % 9) + 1} STORE list:${n}`,
    `SADD set m${n}`,
    `ZADD zset ${n / 4} m${n}`,
    `GEOADD places 13.36 ${n / 1000} p${n}`,
    `HSET hash f${n} ${n}`,
    `XADD events ${n}-1 n ${n}`,
    `XCLAIM events workers one 0 ${n}-1 FORCE RETRYCOUNT 1 JUSTID`,
  ]
  if (peer !== 'redis') all.push(`HSETEX sessions PXAT ${FAR + n} FIELDS 1 s${n} ${n}`)
  if (peer === 'redis-8.8' && n % 2 === 0) all.push(`XNACK events workers FATAL IDS 1 ${n}-1`)
  if (peer === 'redis-8.8')
    all.push(`ARSET array ${7 * n} e${n}`, `VADD vectors VALUES 2 ${n} 1 v${n} NOQUANT`)
  return all
}

class Application {
  rounds = 0
  readonly client: Redis
  private readonly peer: Peer
  private readonly witness: ServerProcess
  private writing: Promise<void> | null = null
  private stopping = false

  constructor(machines: Machines, witness: ServerProcess) {
    this.peer = machines.peer
    this.witness = witness
    this.client = new Redis({
      name: 'mymaster',
      sentinels: old.map(name => ({ host: '127.0.0.1', port: machines.sentinelPort(name) })),
      sentinelRetryStrategy: () => 50,
      reconnectOnError: ({ message }) => (message.startsWith('READONLY') ? 2 : false),
      maxRetriesPerRequest: null,
    })
    this.client.on('error', () => {})
  }

  start(): void {
    this.stopping = false
    this.writing = this.write()
    // `pause` reports a failure.
    this.writing.catch(() => {})
  }

  async pause(): Promise<void> {
    this.stopping = true
    await this.writing
  }

  private async write(): Promise<void> {
    while (!this.stopping) {
      const commands = round(this.peer, this.rounds + 1)
      for (const [name, ...words] of commands.map(command => command.split(' '))) {
        await this.client.call(name!, ...words).catch(error => {
          if (!/ID specified in XADD is equal/.test(error.message)) throw error
        })
      }
      await send(this.witness, ...commands)
      this.rounds++
      await sleep(20)
    }
  }

  async primaryPort(): Promise<number> {
    return Number(/tcp_port:(\d+)/.exec(await this.client.info('server'))![1])
  }
}

for (const peer of ['redis', 'redis-8.8', 'valkey-9.1'] as const) {
  const run = test.skipIf(peer !== 'redis' && !hasOracles).concurrent
  const suite = peer === 'redis-8.8' ? {} : { tags: 'release' }
  run(`from ${peer} and back: no acknowledged write is lost`, suite, async context => {
    const { expect, onTestFinished } = context
    const machines = new Machines(peer, await freePorts(10))
    onTestFinished(() => machines.stop())
    const witness = await startServer(peer)
    onTestFinished(() => witness.stop())
    await machines.start()
    for (const server of [machines.at(machines.base), witness]) {
      await fillAll(server, peer !== 'redis')
      await send(server, 'XGROUP CREATE events workers 0 MKSTREAM', 'SADD digits 1 2 3 4 5 6 7 8 9')
      await send(server, 'PFADD visitors a b c', ['FUNCTION', 'LOAD', LIBRARY])
    }
    const application = new Application(machines, witness)
    onTestFinished(() => application.client.disconnect())
    const order = () => application.client.call('XADD', 'orders', 'IDMP', 'shop', 'order-1', '*', 'f', 'v')
    if (peer === 'redis-8.8')
      await send(machines.at(machines.base), 'XADD orders 1-1 f v', 'XCFGSET orders IDMP-DURATION 3600')
    const ordered = peer === 'redis-8.8' ? await order() : null

    /**
     * Follows the chapters under load; then the primary is one of `primaries`, and all of them have the data.
     */
    const follow = async (headings: string[], primaries: string[]) => {
      application.start()
      for (const heading of headings) {
        expect(blocks(heading).length).toBeGreaterThan(0)
        for (const { machines: where, commands } of blocks(heading)) {
          const before = application.rounds
          for (const machine of where) await machines.run(machine, commands)
          await expect
            .poll(() => application.rounds)
            .toBeGreaterThan(before)
            .catch(async error => {
              await Promise.race([application.pause(), sleep(100)])
              throw error
            })
        }
      }
      await application.pause()
      const ports = primaries.map(machines.serverPort)
      expect(ports).toContain(await application.primaryPort())
      if (ordered !== null) expect(await order()).toBe(ordered)
      const expected = await held(witness)
      for (const port of ports) {
        const data = async () => ({ ...(await held(machines.at(port))), '0 orders': undefined })
        const message = `the data of ${names[port - machines.base]}`
        await expect.poll(data, { interval: 500, message }).toEqual(expected)
      }
    }
    const steps = [...page.matchAll(/^## (\d\..*)$/gm)].map(([, heading]) => heading!)
    expect(steps).toHaveLength(4)
    await follow(['Before', ...steps], ['holdfast-1', 'holdfast-2'])
    // Whoever has come over may have switched quorum writes on. Two servers can keep them, if both run.
    for (const name of ['holdfast-1', 'holdfast-2']) {
      const directives = 'quorum-lease 5000 quorum-timeout 60000'
      await machines.run(name, `redis-cli -p 6379 config set ${directives}`)
    }
    await machines.run('redis-1', 'holdfast members found -p 26379')
    await machines.run('redis-1', 'holdfast quorum-writes receipt -p 26379')
    await follow(['The way back'], old)
  })
}
