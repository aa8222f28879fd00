/* The manager of an asynchronous cluster, when things go wrong in its work. */
import { expect, test } from 'vitest'
import { keySlot } from '../../shared/bytes/key-slot.ts'
import { Applications } from './applications.ts'
import { kill, until } from './kubernetes.ts'
import { useRelease } from './release.ts'

const release = useRelease('manager', {
  'cluster.enabled': true,
  'cluster.shards': 4,
  'server.replicas': 2,
  'server.sharedConfig': 'no',
  'server.persistence.appendfsync': 'always',
})
const applications = new Applications(release)
const managerLog = () => release.kubectl('logs deployment/holdfast-manager')

test('helm test passes right after helm install', () => applications.install())

test('a shard stays while the others lack the memory, and goes although it and the manager are killed', async () => {
  const primaries = await release.settled()
  const [staying, leaving] = [primaries.slice(0, 3), primaries[3]!]
  await applications.stop()
  for (const pod of staying) await release.ask(pod, 'CONFIG SET maxmemory 1 force yes')
  const upgraded = release.upgrade({ 'cluster.shards': 3 })
  await until('the manager waits', managerLog, log => /Waiting: .*maxmemory/.test(log))
  // A move to the paused shard waits at its commit.
  await release.ask(staying[2]!, 'CLIENT PAUSE 240000 WRITE')
  const id = await release.ask(staying[2]!, 'CLUSTER MYID')
  for (const pod of staying) await release.ask(pod, 'CONFIG SET maxmemory 672mb')
  const jobs = () => release.ask(leaving, 'CLUSTER GETSLOTMIGRATIONS')
  await until('that move begins', jobs, text => text.includes(`target_node,${id}`))
  await Promise.all([leaving, ...(await release.pods('manager'))].map(kill))
  await release.ask(staying[2]!, 'CLIENT UNPAUSE')
  await upgraded
  expect(await release.kubectl('get statefulset -o name')).not.toContain('shard-3')
  expect(await applications.lostIn(release)).toEqual([])
  await applications.start()
})

test('a rolling update with another secret of the bus hands over', async () => {
  const secret = 'another-secret-of-the-bus'
  const changed = { 'cluster.secret': secret, 'server.maxmemoryPolicy': 'volatile-lru' }
  await applications.through('another secret', 'planned', () => release.upgrade(changed))
  for (const pod of await release.pods('server'))
    expect(await release.ask(pod, 'CONFIG GET cluster-secret')).toContain(secret)
})

test('a primary and a whole shard lose their volumes: only the keys of that shard are lost', async () => {
  const [first, second] = await release.settled()
  const own = (await release.ask(second!, 'CLUSTER NODES')).split('\n').find(line => line.includes('myself'))!
  const ranges = own
    .split(' ')
    .slice(8)
    .map(range => range.split('-').map(Number))
  await applications.stop()
  await release.deleteWithVolumes(first!.name, 'holdfast-shard-1-0', 'holdfast-shard-1-1')
  await release.settled()
  expect(await managerLog()).toContain('All pods of holdfast-shard-1 have lost their volumes')
  const slots = (await applications.lostIn(release)).map(key => keySlot(Buffer.from(key), 0, key.length))
  expect(slots.length).toBeGreaterThan(0)
  expect(slots.filter(slot => !ranges.some(([from, to = from]) => slot >= from! && slot <= to!))).toEqual([])
})
