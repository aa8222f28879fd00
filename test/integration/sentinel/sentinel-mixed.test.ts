/*
 * One quorum of two of our sentinels and one redis-sentinel: each discovers the others, all agree on a
 * failover whichever one leads it, and each program accepts the other's configuration file.
 */
import { afterAll, beforeAll, beforeEach, expect, onTestFailed, test } from 'vitest'
import { until } from '../../support/appliance.ts'
import { freePorts } from '../../support/free-port.ts'
import { agreed, Cluster, host, masterName, type Node, primaryPort, settled } from './sentinel-fixture.ts'

/** The first of ten ports. */
const base = await freePorts(10)

let cluster: Cluster
let servers: Node[]
let ours: Node[]
let real: Node
let all: Node[]

beforeAll(async () => {
  cluster = new Cluster()
  servers = [base, base + 1, base + 2].map((port, i) =>
    cluster.server('redis', port, i === 0 ? undefined : base),
  )
  for (const server of servers) await server.start()
  ours = [base + 3, base + 4].map(port => cluster.sentinel(port, base))
  // After a switch, Redis's sentinel sends its first PING to the new primary a second later. At down-after
  // 1000 it may take that second as a failure, count the others' reports about the old primary as agreement,
  // and fail over again.
  real = cluster.sentinel(base + 5, base, [`sentinel down-after-milliseconds ${masterName} 2000`], true)
  all = [...ours, real]
  for (const sentinel of all) await sentinel.start()
  expect(await real.ask('SENTINEL', 'DEBUG', 'info-period', 1000)).toBe('OK')
  await settled(all, 2)
})

beforeEach(() => onTestFailed(() => cluster.show()))

afterAll(() => cluster.close())

test('all three agree on a failover after kill -9, and on the return of the old primary', async () => {
  await servers[0]?.kill()
  const promoted = await agreed(all, base)
  expect([base + 1, base + 2]).toContain(promoted)
  await servers[0]?.start()
  await settled(all, 2)
  expect(await servers[0]?.ask('INFO', 'replication')).toContain(`master_port:${promoted}`)
})

test.each(['redis-sentinel', 'ours'])('a failover that %s leads is followed by the others', async who => {
  const leader = who === 'ours' ? ours[0]! : real
  const before = await primaryPort(leader)
  await expect.poll(() => leader.ask('SENTINEL', 'FAILOVER', masterName)).toBe('OK')
  const after = await agreed(all, before)
  await settled(all, 2)
  expect(await servers.find(server => server.port === after)?.ask('ROLE')).toContain('master')
})

test('without one of ours, ours and the real one still reach quorum and majority', async () => {
  await ours[1]?.kill()
  const before = await primaryPort(real)
  await servers.find(server => server.port === before)?.kill()
  await agreed([ours[0]!, real], before)
  await servers.find(server => server.port === before)?.start()
  await ours[1]?.start()
  await settled(all, 2)
})

test('a frozen primary that wakes up is made a replica', async () => {
  const before = await primaryPort(real)
  const frozen = servers.find(server => server.port === before)!
  process.kill(frozen.pid, 'SIGSTOP')
  const after = await agreed(all, before)
  process.kill(frozen.pid, 'SIGCONT')
  await until(
    'the old primary follows the new one',
    () => frozen.ask('INFO', 'replication'),
    said => String(said).includes(`master_host:${host}\r\nmaster_port:${after}`),
  )
  await settled(all, 2)
})

test('each program goes on with the configuration file of the other', async () => {
  const [mine] = ours
  const identity = await Promise.all([mine!.ask('SENTINEL', 'MYID'), real.ask('SENTINEL', 'MYID')])
  const port = await primaryPort(real)
  await mine!.kill('SIGTERM')
  await real.kill('SIGTERM')
  const swapped = [
    cluster.sentinelOn(cluster.configPath(mine!), mine!.port, true),
    cluster.sentinelOn(cluster.configPath(real), real.port, false),
  ]
  for (const sentinel of swapped) await sentinel.start()
  expect(await Promise.all(swapped.map(sentinel => sentinel.ask('SENTINEL', 'MYID')))).toEqual(identity)
  await settled([ours[1]!, ...swapped], 2)
  expect(await Promise.all(swapped.map(primaryPort))).toEqual([port, port])
})
