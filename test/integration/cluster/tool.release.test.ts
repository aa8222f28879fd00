/*
 * `holdfast cluster` takes one cluster through its life, over TLS and as a user of its own. Client libraries
 * and BullMQ work on through a reshard and a kill.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { readTarget } from '../../../cli/core/connect/target.ts'
import { Connections } from '../../../cli/core/deployment/connections.ts'
import type { ClusterShard } from '../../../cli/core/deployment/model.ts'
import { surveyCluster } from '../../../cli/core/deployment/survey.ts'
import { clusterProblems } from '../../../cli/jobs/cluster/problems.ts'
import { PACKET_TYPES } from '../../../server/cluster/bus/packet.ts'
import { asArguments, Certificates } from '../../support/certificates.ts'
import { ClusterServer, eventually, SHARD_KEYS } from '../../support/cluster.ts'
import { freePort } from '../../support/free-port.ts'
import { directory, holdfast, launch, mistake } from '../cli/tool.ts'
import { calmRound, round, startBullmq, startClients } from './clients.ts'

const APP = { username: 'app', password: 'for the application' }
const LIBRARY = "#!lua name=shop\nredis.register_function('answer', function() return 42 end)"
/** Its slot, 15495, goes to a fourth shard. */
const MOVING = '{a}'
/** Of the nodes, by their index. */
const ZONES = 'acbbacbb'
/** For a command that moves a quarter of the slots beside working clients. */
const RESHARD = { timeoutMs: 300_000 }

const certificates = new Certificates()
afterAll(() => certificates.remove())
const LOGIN = ['--user', 'ops', '-a', 'secret', '--cacert', certificates.path('ca.crt')]

let servers: ClusterServer[]
/** Their addresses for TLS. */
let at: string[]

beforeAll(async () => {
  const ports = await Promise.all(Array.from({ length: 8 }, freePort))
  const directives = { 'tls-cluster': 'yes', 'tls-replication': 'yes', 'tls-auth-clients': 'no' }
  const args = asArguments({ ...certificates.directives, ...directives })
  servers = await Promise.all(
    ports.map(port => ClusterServer.start('holdfast', [...args, '--tls-port', `${port}`])),
  )
  at = ports.map(port => `127.0.0.1:${port}`)
  for (const [index, server] of servers.entries()) {
    await server.demand('CONFIG', 'SET', 'availability-zone', ZONES[index]!)
    await server.demand('ACL', 'SETUSER', 'ops', 'on', '>secret', '~*', '+@all')
    await server.demand('ACL', 'SETUSER', APP.username, 'on', `>${APP.password}`, '~*', '+@all')
    await server.demand(
      'ACL',
      'SETUSER',
      'default',
      '-cluster|meet',
      '-cluster|migrateslots',
      '-cluster|forget',
    )
  }
})

async function cluster(...args: string[]): Promise<string> {
  const { code, out, err } = await holdfast('cluster', ...args, ...LOGIN)
  expect(code, err).toBe(0)
  return err + out
}

const refusal = (...args: string[]): Promise<string> => mistake('cluster', ...args, ...LOGIN)

/** Without a process, which would take most of a second. */
async function status() {
  const flags = { user: 'ops', password: 'secret', cacert: certificates.path('ca.crt'), timeout: 60 }
  const view = await Connections.with(readTarget(at[0], flags, 'server'), surveyCluster)
  const indexes = (shard: ClusterShard) => shard.servers.map(({ where }) => at.indexOf(where))
  return {
    problems: clusterProblems(view).map(({ code }) => code),
    /** The nodes by their index, the primary first, with the number of slots. */
    shards: view.shards.map(shard => `${indexes(shard)}: ${shard.slots.length}`).sort(),
  }
}

const THREE = ['0,3: 5461', '1,4: 5462', '2,5: 5461']

test('create refuses what is no set of empty nodes, and finishes an earlier run', async () => {
  // In this order, only the zones pair them as in THREE.
  const six = [0, 2, 1, 4, 3, 5].map(index => at[index]!)
  expect(await refusal('create', ...at.slice(0, 5))).toContain('5 nodes cannot be divided into shards')
  expect(await refusal('create', at[0]!, at[0]!.replace('127.0.0.1', 'localhost'))).toContain('the same node')
  await servers[1]!.demand('CLUSTER', 'ADDSLOTS', 7)
  expect(await refusal('create', ...six)).toContain(`${at[1]} has the slots 7 already`)
  await servers[1]!.demand('CLUSTER', 'DELSLOTS', 7)

  await servers[0]!.demand('CLUSTER', 'ADDSLOTSRANGE', 0, 5460)
  const said = await cluster('create', ...six)
  expect(said).toContain(`\nGive ${at[2]} the slots 10923-16383.\n`)
  expect(said).toMatch(/^cluster: healthy\n {2}5,461 slots: 0-5460\n {4}primary /m)
  expect(await status()).toEqual({ problems: [], shards: THREE })
  expect(await refusal('add-shard', at[0]!, at[6]!, at[3]!)).toContain(`belongs to the shard of ${at[0]}`)
  expect(await refusal('add-shard', at[0]!, at[6]!, at[1]!)).toContain(`${at[1]} is the primary of a shard`)
  expect(await refusal('remove-shard', at[0]!, at[3]!)).toContain(`is a replica of ${at[0]}`)
  expect(await refusal('remove-node', at[0]!, ...six)).toContain('the last one cannot be removed')
})

test('a backup has a file for each shard, and a restore gives each key to its shard', async () => {
  const secrets = SHARD_KEYS.map((_, shard) => `secret ${shard}`)
  for (const [shard, key] of SHARD_KEYS.entries()) await servers[shard]!.demand('SET', key, secrets[shard]!)
  const [all, one] = await Promise.all([
    holdfast('backups', 'save', 'all.rdb', `${at[3]},${at[1]}`, ...LOGIN),
    holdfast('backups', 'save', 'one.rdb', at[4]!, '--one-shard', ...LOGIN),
  ])
  expect(all.code, all.err).toBe(0)
  expect(one.out).toContain('it has only the slots 5461-10922 of a cluster')
  const files = readdirSync(directory).filter(name => name.startsWith('all.'))
  const held = (name: string) =>
    secrets.filter(secret => readFileSync(join(directory, name)).includes(secret))
  expect(Object.fromEntries(files.map(name => [name, held(name)]))).toEqual({
    'all.rdb': [],
    'all.0-5460.rdb': ['secret 0'],
    'all.5461-10922.rdb': ['secret 1'],
    'all.10923-16383.rdb': ['secret 2'],
  })
  await eventually(async () => expect(await servers[3]!.ask('DBSIZE')).toBe(1))
  expect(await refusal('create', ...[4, 0, 3, 2, 5, 1].map(index => at[index]!))).toContain(
    'a replica with data',
  )

  await servers[1]!.ask('DEL', SHARD_KEYS[1])
  const restore = ['restore', 'one.rdb', at[3]!, ...LOGIN]
  const [whole, cautious] = await Promise.all([mistake(...restore, '--replace'), mistake(...restore)])
  expect(whole).toContain('without --replace')
  expect(cautious).toContain(`${at[0]} holds 1 key; --merge overwrites`)
  const merged = await holdfast(...restore, '--merge')
  expect(merged.out, merged.err).toContain(`Restored 1 key to ${at[1]}`)
  for (const [shard, key] of SHARD_KEYS.entries())
    expect(await servers[shard]!.ask('GETDEL', key)).toBe(secrets[shard])
})

test('clients go on while the cluster grows, loses a primary, and shrinks', async () => {
  const [first, , , , , , added, heir] = servers as ClusterServer[]
  for (const server of servers.slice(0, 3)) await server.ask('FUNCTION', 'LOAD', LIBRARY)
  const tags = SHARD_KEYS.map(key => `{${key}}`)
  const counters = await startClients(first!.port, APP, tags)
  const clients = [...counters, startBullmq(first!.port, APP, MOVING)]
  await calmRound(clients)

  // The first run is killed as soon as it moves slots.
  const grow = ['cluster', 'add-shard', at[0]!, at[6]!, at[7]!, ...LOGIN]
  const killed = launch(grow, RESHARD)
  killed.child.stderr.on(
    'data',
    () => killed.said.err.includes('Moving (4,096 slots)') && killed.child.kill(9),
  )
  expect((await killed.ended).err).toContain('Moving (4,096 slots)')
  expect(await launch(grow, RESHARD).ended).toMatchObject({
    code: 0,
    err: expect.stringContaining(`All nodes of the shard of ${at[6]} are in the zone b`),
  })
  await calmRound(clients)
  expect((await status()).shards).toEqual(['0,3: 4096', '1,4: 4096', '2,5: 4096', '6,7: 4096'])
  expect(await added!.ask('FCALL', 'answer', 1, MOVING)).toBe(42)

  // Replication is asynchronous: only what the replica has is safe.
  const moving = tags.indexOf(MOVING)
  const safe = counters.map(({ values }) => values[moving]!)
  const barrier = await added!.connect()
  await barrier.send('SET', `${MOVING}barrier`, '')
  await barrier.send('WAIT', 1, 0)
  barrier.close()
  await added!.process.kill9()
  await eventually(async () => expect(await heir!.ask('GET', `${MOVING}barrier`)).toBe(''))
  await round(clients)
  for (const client of clients) {
    for (const surprise of client.surprises.splice(0)) {
      const reply = Number(/: (\d+)$/.exec(surprise)?.[1] ?? Number.POSITIVE_INFINITY)
      expect(reply, surprise).toBeGreaterThan(safe[clients.indexOf(client)] ?? 0)
    }
  }
  await calmRound(clients)
  const checked = await holdfast('status', at[0]!, '--json', ...LOGIN)
  expect(checked.code).toBe(2)
  expect(JSON.parse(checked.out).cluster.problems).toContainEqual(
    expect.objectContaining({ severity: 'critical', code: 'nobody-promotable', address: at[7] }),
  )

  expect(await refusal('remove-shard', at[0]!, at[7]!)).toContain('start it, or remove it too')
  await cluster('remove-node', at[0]!, at[6]!.replace('127.0.0.1', 'localhost'))
  const shrink = ['cluster', 'remove-shard', at[0]!, at[7]!, ...LOGIN]
  const { code, out } = await launch(shrink, { ...RESHARD, terminal: true }).ended
  expect(code, out).toBe(0)
  expect(out).toMatch(/Moving \[#{24}\] 100%, 4,096 slots of 4,096 slots/)
  await calmRound(clients)
  for (const client of clients) await client.stop()
  expect(clients.flatMap(({ surprises }) => surprises)).toEqual([])
  const { shards, problems } = await status()
  expect({ problems, shards: shards.map(shard => shard.replace(/546[12]/, 'n')) }).toEqual({
    problems: [],
    shards: ['0,3: n', '1,4: n', '2,5: n'],
  })
  expect(await heir!.ask('CLUSTER', 'INFO')).toContain('cluster_known_nodes:1\r\n')
})

test('a node that has left joins again, and a primary hands over before it leaves', async () => {
  // Only the second shard has no node in its zone.
  await cluster('add-replica', at[0]!, at[7]!)
  expect(await cluster('remove-node', at[1]!, at[1]!)).toContain(`${at[1]} has left the cluster`)
  // The other replica has yet to link to its new primary.
  await eventually(async () => expect((await status()).problems).toEqual([]))
  const { shards } = await status()
  expect(shards.filter(shard => /^(4,7|7,4): 546/.test(shard))).toHaveLength(1)
})

test('rebalance follows weights, finishes an open slot, and respects maxmemory', async () => {
  const [source, , target] = servers as [ClusterServer, ClusterServer, ClusterServer]
  const key = SHARD_KEYS[0]
  await source.demand('MSET', `{${key}}1`, 1, `{${key}}2`, 2)
  await target.demand('CLUSTER', 'SETSLOT', 3300, 'IMPORTING', source.id)
  await source.demand('CLUSTER', 'SETSLOT', 3300, 'MIGRATING', target.id)
  await source.demand('MIGRATE', '127.0.0.1', at[2]!.split(':')[1]!, `{${key}}1`, 0, 60_000)
  expect((await status()).problems).toEqual(['open-slots'])
  expect(await mistake('backups', 'save', 'open.rdb', at[0]!, ...LOGIN)).toContain('Slots are moving')

  const weighted = ['rebalance', at[0]!, '--weight', `${at[2]}=2`]
  await target.demand('CONFIG', 'SET', 'maxmemory', 1000)
  expect(await refusal(...weighted, '-q')).toMatch(/but its maxmemory is 1000 B\. The slots stay/)
  await target.demand('CONFIG', 'SET', 'maxmemory', 0)
  // The target's replica hears no votes. For two seconds after its request, the target refuses SETSLOT.
  const replica = servers[5]!
  await replica.demand('DEBUG', 'DROP-CLUSTER-PACKET-FILTER', PACKET_TYPES.indexOf('auth-ack'))
  await replica.demand('CONFIG', 'SET', 'cluster-manual-failover-timeout', 100)
  await replica.demand('CLUSTER', 'FAILOVER', 'FORCE')
  const told = await cluster(...weighted)
  expect(told).toContain('Finishing the move of slot 3300')
  expect(told).not.toContain('TRYAGAIN')
  await replica.demand('DEBUG', 'DROP-CLUSTER-PACKET-FILTER', -1)
  await replica.demand('CONFIG', 'SET', 'cluster-manual-failover-timeout', 5000)
  expect(await target.ask('MGET', `{${key}}1`, `{${key}}2`)).toEqual(['1', '2'])
  expect(await status()).toMatchObject({ problems: [], shards: expect.arrayContaining(['2,5: 8192']) })
  expect(await cluster(...weighted, '--dry-run')).toBe('No slot has to move.\n')
})
