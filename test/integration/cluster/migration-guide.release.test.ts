/*
 * docs/cluster-migration.md, followed command by command while a client writes to every shard. Each machine
 * of the page is a directory with two ports here. The page leaves a mixed cluster, whose slots then move key
 * by key.
 */
import { execFile, spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Cluster } from 'ioredis'
import { expect, test } from 'vitest'
import { readTarget } from '../../../cli/core/connect/target.ts'
import { Connections } from '../../../cli/core/deployment/connections.ts'
import type { ClusterNode } from '../../../cli/core/deployment/model.ts'
import { surveyCluster } from '../../../cli/core/deployment/survey.ts'
import { keySlot } from '../../../shared/bytes/key-slot.ts'
import { freePorts } from '../../support/free-port.ts'
import { hasOracles, type Oracle, oracleProgram } from '../../support/oracles.ts'
import { node, program } from '../../support/programs.ts'
import { directory } from '../cli/tool.ts'
import { calmRound, startIoredis } from './clients.ts'

const page = readFileSync(join(import.meta.dirname, '../../../docs/cluster-migration.md'), 'utf8')
const blocks = [...page.matchAll(/```sh ([^\n]*)\n(.*?)```/gs)]
const NAMES = [1, 2, 3, 4, 5, 6].map(n => `redis-${n}`)
const LOGIN = { username: 'default', password: 'secret' }
const env = { ...process.env, REDISCLI_AUTH: LOGIN.password, HOLDFAST_TIMEOUT: '60' }

/** A hash tag for the last slot of each shard, which is the first to move. */
const TAGS = [5460, 10922, 16383].map(slot => {
  for (let n = 0; ; n++) if (keySlot(Buffer.from(`${n}`), 0, `${n}`.length) === slot) return `{${n}}`
})

class Machines {
  private readonly peer: 'redis' | Oracle
  private readonly base: number

  constructor(peer: 'redis' | Oracle, base: number) {
    this.peer = peer
    this.base = base
  }

  portOf = (name: string): number => this.base + NAMES.indexOf(name)
  homeOf = (name: string): string => join(directory, this.peer, name)

  /** Runs commands of the page, changed so that they work here for a machine. */
  async run(machine: string, commands: string): Promise<string> {
    const script = commands
      .replaceAll(/^redis-server /gm, `${this.peer === 'redis' ? 'redis-server' : oracleProgram(this.peer)} `)
      .replaceAll(/\bholdfast /g, `${node} ${program('cli')} `)
      .replaceAll(/\/(etc|var\/lib)\/redis\//g, `${this.homeOf(machine)}/`)
      .replaceAll('localhost:6379', `${machine}:6379`)
      .replaceAll(/(redis-\d):6379/g, (_, name) => `127.0.0.1:${this.portOf(name)}`)
      .replaceAll('-p 6379', `-p ${this.portOf(machine)}`)
      .replaceAll('sleep 1;', 'sleep 0.2;')
    const options = { cwd: this.homeOf(machine), env, timeout: 150_000 }
    try {
      return (await promisify(execFile)('bash', ['-e', '-c', script], options)).stdout
    } catch (error) {
      const logs = spawnSync('bash', ['-c', 'tail -n 12 ../*/log'], options).stdout
      throw new Error(`${machine}: ${error}\n${(error as { stdout: string }).stdout}\n${logs}`)
    }
  }

  async start(): Promise<void> {
    for (const name of NAMES) {
      const config = [
        `bind 127.0.0.1\nport ${this.portOf(name)}\ndir ${this.homeOf(name)}\nlogfile log`,
        `requirepass ${LOGIN.password}\nmasterauth ${LOGIN.password}\nrepl-diskless-sync-delay 0`,
        // No node times out, however busy the machine is.
        `cluster-enabled yes\ncluster-port ${this.portOf(name) + NAMES.length}\ncluster-node-timeout 60000`,
      ]
      mkdirSync(this.homeOf(name), { recursive: true })
      writeFileSync(join(this.homeOf(name), 'redis.conf'), `${config.join('\n')}\n`)
      await this.run(name, 'redis-server /etc/redis/redis.conf --daemonize yes')
    }
    for (const name of NAMES) await this.run(name, 'until redis-cli -p 6379 ping; do sleep 1; done')
    await this.run('redis-1', `holdfast cluster create ${NAMES.map(name => `${name}:6379`).join(' ')}`)
  }

  stop(): void {
    for (const name of NAMES) {
      spawnSync('redis-cli', ['-p', `${this.portOf(name)}`, 'shutdown', 'nosave'], { env, timeout: 30_000 })
    }
  }

  /** The makers of the primaries and of the replicas, and the primaries' slots. */
  async survey(): Promise<string[]> {
    const target = readTarget(`${this.base}`, { ...LOGIN, timeout: 60 }, 'server')
    const { shards } = await Connections.with(target, surveyCluster)
    const maker = (node: ClusterNode) => (node.info.isOurs ? 'ours' : 'peer')
    return shards.map(shard => `${shard.servers.map(maker)} ${shard.slots.length}`)
  }
}

for (const peer of ['redis', 'valkey-9.1'] as const) {
  const run = test.skipIf(peer !== 'redis' && !hasOracles).concurrent
  const suite = peer === 'redis' ? {} : { tags: 'release' }
  run(`from ${peer}: no request fails, and no write is lost`, suite, async ({ onTestFinished }) => {
    const machines = new Machines(peer, await freePorts(2 * NAMES.length))
    onTestFinished(() => machines.stop())
    await machines.start()
    const port = machines.portOf('redis-1')
    const reader = new Cluster([{ host: '127.0.0.1', port }], { redisOptions: LOGIN }).on('error', () => {})
    onTestFinished(() => reader.disconnect())
    // More than one MIGRATE takes, with names that are no text.
    const keysOf = (tag: string) =>
      Array.from({ length: 150 }, (_, n) => Buffer.from(`${tag}\xff${n}`, 'latin1'))
    const values = keysOf('').map((_, n) => `${n}`)
    for (const tag of TAGS) await reader.mset(...keysOf(tag).flatMap((key, n) => [key, values[n]!]))
    const client = startIoredis(port, LOGIN, TAGS, onTestFinished)

    for (const [, names, commands] of blocks) {
      if (commands!.includes('remove-node')) {
        expect(await machines.survey()).toEqual(['ours,ours 5461', 'ours,ours 5462', 'ours,ours 5461'])
      }
      for (const name of names!.split(' ')) await machines.run(name, commands!)
      await calmRound([client])
    }
    expect(await machines.survey()).toEqual(['peer,ours 5461', 'ours,ours 5462', 'ours,ours 5461'])

    // Slots go from Holdfast to the peer, and then from the peer to Holdfast.
    for (const [weight, slots] of [
      [1.002, 5468],
      [0.996, 5446],
    ]) {
      await machines.run('redis-1', `holdfast cluster rebalance redis-1:6379 --weight redis-1:6379=${weight}`)
      expect((await machines.survey()).join()).toMatch(new RegExp(`peer,ours (${slots}|${slots! + 1})`))
      await calmRound([client])
      for (const tag of TAGS) expect(await reader.mget(...keysOf(tag))).toEqual(values)
    }
    await client.stop()
    expect(client.surprises).toEqual([])
  })
}
