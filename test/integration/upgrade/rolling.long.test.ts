/*
 * The steps of docs/upgrading.md, from the last release to this checkout, while an application writes.
 * No acknowledged write is lost, none runs twice behind a proxy of either release, shared users stay, and
 * moments of the backup from each stage can be restored.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster, Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { here, lastRelease, programOf } from '../../released/tree.ts'
import {
  expectEqual,
  handOver,
  masterName,
  sentinelAddresses,
  startAppliance,
  untilWhole,
} from '../../support/appliance.ts'
import { ClusterServer, formCluster, untilAgreed } from '../../support/cluster.ts'
import { plain } from '../../support/reply.ts'
import { stopAll } from '../../support/server-process.ts'
import { type ServerProcess, startHoldfast, startProxy } from '../../support/servers.ts'
import { ask, at, directory, holdfast } from '../cli/tool.ts'
import { untilHealthy } from '../deploy/running-up.ts'
import { expectMoment, type Moment, Writer } from './writer.ts'

const released = lastRelease()
const LOGIN = { username: 'app', password: 'pw' }

const directives = (store: string) => [
  'appendonly yes',
  'shared-config yes',
  `backup-to ${join(directory, store)}`,
]
const untilInfo = (server: ServerProcess, wanted: RegExp) =>
  expect.poll(() => ask(server, 'INFO everything')).toMatch(wanted)
const addUser = (server: ServerProcess, name: string) =>
  expect.poll(() => ask(server, `ACL SETUSER ${name} on >pw ~app:* +@all`)).toBe('OK')

async function succeed(...args: string[]): Promise<void> {
  const { code, out, err } = await holdfast(...args)
  expect(code, `holdfast ${args.join(' ')}\n${out}${err}`).toBe(0)
}

async function expectRelease(node: ServerProcess, root: string): Promise<void> {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  await expect.poll(() => ask(node, 'INFO server')).toContain(`holdfast_version:${version}\r`)
}

async function upgrade(node: ServerProcess, writer: Writer): Promise<void> {
  await expectRelease(node, released)
  process.kill(node.pid, 'SIGTERM')
  await node.exited()
  expect(node.exitCode).toBe(0)
  node.program = undefined
  await node.start()
  await expectRelease(node, here)
  // On a busy machine, a sync set may have had an election of its own.
  if (!node.sentinel) await untilInfo(node, /master_link_status:up|role:master/)
  await writer.advance()
}

async function expectUsers(servers: ServerProcess[], ...names: string[]): Promise<void> {
  for (const server of servers)
    for (const name of names) await expect.poll(() => ask(server, `AUTH ${name} pw`)).toBe('OK')
}

/** Waits until the store has everything up to now. */
async function untilArchived(primaries: ServerProcess[]): Promise<void> {
  const now = Date.now()
  for (const primary of primaries) {
    const restorable = async () =>
      Number(/backup_restorable_time_ms:(\d+)/.exec(String(await ask(primary, 'INFO everything')))![1])
    await expect.poll(restorable).toBeGreaterThan(now)
  }
}

/** The first moment goes to a new server, as after a disaster; then each goes into the deployment itself. */
async function restoreAll(
  store: string,
  target: ServerProcess,
  client: Redis | Cluster,
  moments: Moment[],
): Promise<void> {
  const fresh = await startHoldfast({ config: 'shared-config yes' })
  await succeed('restore', at(fresh), '--from', join(directory, store), '--at', moments[0].at, '--with-users')
  const reader = new Redis({ host: '127.0.0.1', port: fresh.port, ...LOGIN })
  await expectMoment(reader, moments[0]).finally(() => reader.disconnect())
  for (const moment of moments) {
    await succeed('restore', at(target), '--at', moment.at, '--replace')
    await expectMoment(client, moment)
  }
}

/**
 * Counts on one connection to a proxy of that checkout. The function that it returns stops that, and fails if
 * the connection has closed, or a request has not run exactly once.
 */
async function countAtProxy(root: string, sentinels: ServerProcess[]): Promise<() => Promise<void>> {
  const ports = sentinels.map(({ port }) => port)
  const proxy = await startProxy(ports, { program: programOf(root, 'proxy') })
  const client = await proxy.connect({ patienceMs: 120_000 })
  let runs = true
  const count = async () => {
    for (let n = 1; runs; n++, await sleep(20))
      expect(plain(await client.send('INCR', `count:${proxy.port}`))).toBe(n)
  }
  const failure = count().catch(error => error)
  return async () => {
    runs = false
    expect(await failure).toBeUndefined()
    await proxy.stop()
  }
}

test('sentinels with quorum writes', async () => {
  const store = 'sentinels'
  const old = { server: programOf(released, 'server'), sentinel: programOf(released, 'sentinel') }
  onTestFinished(stopAll)
  const appliance = await startAppliance([...directives(store), 'quorum-writes receipt'].join('\n'), old)
  const { servers, sentinels } = appliance
  const settle = async () => {
    // Over sockets first, which costs less than to start the tool again and again.
    await untilWhole(appliance)
    await untilHealthy(at(sentinels[0]))
    return untilWhole(appliance)
  }
  const first = await settle()
  await untilInfo(first, /quorum_mode:receipt/)
  await addUser(first, 'app')
  const client = new Redis({ sentinels: sentinelAddresses(appliance), name: masterName, ...LOGIN })
  const writer = new Writer(client)
  const counters = await Promise.all([released, here].map(root => countAtProxy(root, sentinels)))
  await untilArchived([first])
  const moments = [await writer.moment()]

  for (const replica of servers.filter(server => server !== first)) {
    await upgrade(replica, writer)
    await settle()
    moments.push(await writer.moment())
  }
  await addUser(await untilWhole(appliance), 'by-old')
  if ((await untilWhole(appliance)) === first) await handOver(appliance)
  await addUser(await settle(), 'by-new')
  await expectUsers(servers, 'by-old', 'by-new')
  moments.push(await writer.moment())
  for (const node of [first, ...sentinels]) {
    await upgrade(node, writer)
    await settle()
  }

  await handOver(appliance)
  const primary = await settle()
  moments.push(await writer.moment())
  await writer.finish()
  for (const finish of counters) await finish()
  await expectEqual(appliance, primary)
  await expectUsers(servers, 'app', 'by-old', 'by-new')
  await untilArchived([primary])
  await restoreAll(store, sentinels[0], client, moments)
})

test('a cluster', { tags: 'release' }, async () => {
  const store = 'cluster'
  onTestFinished(stopAll)
  const config = directives(store).join('\n')
  const options = { program: programOf(released, 'server'), config }
  const three = () => Promise.all([1, 2, 3].map(() => ClusterServer.start('holdfast', [], options)))
  const [primaries, replicas] = [await three(), await three()]
  const nodes = [...primaries, ...replicas]
  const processes = nodes.map(node => node.process)
  await formCluster(primaries, 3)
  for (const [shard, replica] of replicas.entries()) {
    for (const other of nodes.slice(0, 3 + shard)) await replica.meet(other)
    await replica.follow(primaries[shard])
  }
  await addUser(processes[0], 'app')
  await expectUsers(processes, 'app')
  const client = new Cluster(
    nodes.map(({ port }) => ({ host: '127.0.0.1', port })),
    { redisOptions: LOGIN },
  )
  const writer = new Writer(client)
  await untilArchived(processes.slice(0, 3))
  const moments = [await writer.moment()]

  /** As a cluster client does it. */
  const loadEverywhere = async (version: number, owners: ClusterServer[]) => {
    const code = `#!lua name=lib\nredis.register_function('f', function() return ${version} end)`
    for (const { process } of owners)
      expect(await ask(process, ['FUNCTION', 'LOAD', 'REPLACE', code])).toBe('lib')
    for (const { process } of owners) expect(await ask(process, 'FCALL f 0')).toBe(version)
  }
  await loadEverywhere(-1, primaries)

  for (const [shard, replica] of replicas.entries()) {
    const primary = primaries[shard]
    await upgrade(replica.process, writer)
    await untilAgreed(nodes, primary, replica)
    await addUser(primary.process, `by-old-${shard}`)
    await succeed('cluster', 'failover', at(replica))
    await untilAgreed(nodes, replica, primary)
    await primary.untilFollows(replica)
    await addUser(replica.process, `by-new-${shard}`)
    await loadEverywhere(shard, [...replicas.slice(0, shard + 1), ...primaries.slice(shard + 1)])
    moments.push(await writer.moment())
    await upgrade(primary.process, writer)
    await expectUsers(processes, 'app', `by-old-${shard}`, `by-new-${shard}`)
  }

  moments.push(await writer.moment())
  await writer.finish()
  for (const [shard, { process }] of replicas.entries())
    await expectEqual({ servers: [process, processes[shard]], sentinels: [] }, process)
  await untilHealthy(at(processes[0]))
  await untilArchived(processes.slice(3))
  await restoreAll(store, processes[3], client, moments)
})
