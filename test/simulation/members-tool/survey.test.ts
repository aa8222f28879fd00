/* What the survey finds, whom it believes, and whom it leaves alone. */

import { expect, test } from 'vitest'
import { bareTarget } from '../../../cli/core/connect/target.ts'
import { Connections } from '../../../cli/core/deployment/connections.ts'
import {
  answers,
  listedIn,
  memberAt,
  processesOf,
  type Site,
  Unasked,
} from '../../../cli/core/deployment/model.ts'
import {
  ownAddress,
  type Scope,
  survey,
  surveyCluster,
  surveyListed,
  surveyOtherSite,
  surveySite,
  surveySites,
} from '../../../cli/core/deployment/survey.ts'
import { judge } from '../../../cli/jobs/status/judge.ts'
import { findGroups } from '../../../cli/jobs/verify/groups.ts'
import { serverEntry } from '../../../shared/health/listing.ts'
import { Site as SimulatedSite } from '../sites/site.ts'
import { VirtualClient } from '../world/client.ts'
import { ToolProcess } from '../world/tool-ports.ts'
import { World } from '../world/world.ts'
import { Estate, hosts, sentinel, server } from './estate.ts'

const hostsOf = members => members.map(({ host }) => host).sort()
const [SERVERS, SENTINELS] = [server, sentinel].map(kind => hostsOf([1, 2, 3].map(kind)))

function using<T>({ world }, named, use: (connections: Connections) => Promise<T>, sent = []): Promise<T> {
  const witness = (host, words) => void sent.push(`${host} ${words.join(' ')}`)
  const target = bareTarget(named.map(({ host, port }) => ({ host, port })))
  return new ToolProcess(world, { witness }).finish(() => Connections.with(target, use))
}

const from = (it, named, scope?: Scope, sent?: string[]) =>
  using(it, named, connections => survey(connections, scope), sent) as Promise<Site>

test('any member leads to all, and each is asked once', async () => {
  const it = await Estate.founded()
  const proxy = { kind: 'proxy', host: '10.0.3.1', port: 6379 } as const
  await it.change([...hosts(1, 2, 3), proxy])
  for (const seed of [sentinel(2), server(1), server(3)]) {
    const sent = []
    const site = await from(it, [seed], {}, sent)
    expect([site.servers, site.sentinels, site.proxies].map(hostsOf)).toEqual([
      SERVERS,
      SENTINELS,
      [proxy.host],
    ])
    expect([site.name, site.primary.host, site.acting.host]).toEqual(['m', SERVERS[0], SERVERS[0]])
    expect(site.watch.servers).toEqual(site.servers)
    expect(sent.filter(line => line.endsWith(' INFO')).sort()).toEqual(
      [...SERVERS, ...SENTINELS].map(host => `${host} INFO`),
    )
  }
})

test('a process with two addresses is one member', async () => {
  const it = await Estate.founded()
  for (const member of [server(1), sentinel(1)]) {
    const alias = { ...member, host: `the-${member.kind}` }
    it.world.network.names.set(alias.host, member.host)
    const site = await from(it, [alias])
    expect([hostsOf(site.servers), site.sentinels.length, site.acting.host]).toEqual([SERVERS, 3, SERVERS[0]])
    expect(memberAt(site, alias).memberId).toBe(
      site.record.members.find(({ host }) => host === member.host).id,
    )
  }
})

test('a stranger at the address of a member counts as silent, and leads nowhere', async () => {
  const it = await Estate.founded()
  const { record } = await from(it, [sentinel(1)])
  it.kill(3)
  it.startServer(4, 4, 'other')
  it.start(3, 4, 'other')
  it.world.run(500)
  const sites = [
    await from(it, [3, 1, 2].map(sentinel)),
    await using(it, [], each => surveyListed(each, record)),
  ]
  for (const site of sites) {
    for (const kind of ['server', 'sentinel'] as const)
      expect(`${listedIn(site, kind)[2].answer}`).toContain('belongs to the deployment other, not to one')
    expect(hostsOf(site.asked)).toEqual([...SERVERS, ...SENTINELS])
  }
  const { problems } = await using(it, [], connections => judge(connections, sites[0]))
  expect(problems).toContainEqual(expect.objectContaining({ code: 'stranger', address: '10.0.2.3:26379' }))
})

test('a further address is asked, but not believed', async () => {
  const it = await Estate.founded()
  it.start(4, 5)
  const site = await from(it, [sentinel(1)], { also: hosts(4) })
  expect(memberAt(site, sentinel(4)).row.ip).toBe(server(5).host)
  expect([site.servers, site.sentinels].map(hostsOf)).toEqual([SERVERS, SENTINELS])
  expect(hostsOf(site.asked)).not.toContain(server(5).host)
})

test('a scope leaves processes unasked, and given seeds may all be dead', async () => {
  const it = await Estate.founded()
  const near = await from(it, [], { seeds: [server(2)], follows: 'nothing', sections: [] })
  expect(hostsOf(near.asked)).toEqual([SERVERS[1]])
  expect(listedIn(near, 'server')[0].answer).toBeInstanceOf(Unasked)
  expect(hostsOf((await from(it, [server(2)], { follows: 'servers' })).asked)).toEqual(SERVERS)
  it.kill(1, 2, 3)
  expect(await from(it, [], { seeds: hosts(1) })).toMatchObject({ primary: null, record: null, watch: null })
  await expect(from(it, [sentinel(1)])).rejects.toThrow('Cannot connect')
})

test('a host that never answers delays only the first survey', async () => {
  const it = await Estate.founded()
  const { time } = it.world
  it.servers.get(3).pause(60_000)
  const [first, second] = await using(it, [sentinel(1)], async connections => {
    const timed = async (began = time.now) => (await survey(connections)) && time.now - began
    return [await timed(), await timed()]
  })
  expect([first, second].map(ms => Math.floor(ms / 1000))).toEqual([5, 0])
})

test('sentinels may monitor several primaries', async () => {
  const it = await Estate.founded()
  it.startServer(4, 4, '', 'no')
  new VirtualClient(it.world, SENTINELS[0], 26379).ask(`SENTINEL MONITOR a ${server(4).host} 6379 1`)
  const all = (await using(it, [1, 2].map(sentinel), surveySites)) as Site[]
  expect(all.map(({ name, sentinels }) => `${name} ${sentinels.length}`)).toEqual(['a 1', 'm 3'])
  await expect(from(it, [sentinel(1)])).rejects.toThrow('choose one with --name')
  expect((await from(it, [server(2)])).sentinels.map(({ row }) => row.name)).toEqual(['m', 'm', 'm'])
})

test('a lone primary and its replicas are one shard, also when it is dead', async () => {
  const it = new Estate('no', '')
  for (const each of it.sentinels.values()) each.kill()
  it.world.run(7000)
  const site = await from(it, [server(2)])
  expect([hostsOf(site.servers), site.servers[0].host, site.name]).toEqual([SERVERS, SERVERS[0], null])
  await expect(using(it, [server(2)], surveySite)).rejects.toThrow('not a sentinel')
  await expect(using(it, [server(2)], surveyCluster)).rejects.toThrow('not in cluster mode')
  it.servers.get(1).kill()
  it.world.run(100)
  expect(await from(it, [server(2)])).toMatchObject({
    primary: { host: SERVERS[0], info: null },
    acting: null,
  })
})

test('a cluster is found behind a load balancer, and again when that leads nowhere', async () => {
  const world = new World(1)
  const nodes = SERVERS.map((host, n) =>
    world.boot(host, `cluster-enabled yes\ncluster-announce-hostname db-${n}\n`),
  )
  const ask = (n: number, line: string) => new VirtualClient(world, SERVERS[n]).ask(`CLUSTER ${line}`)
  ask(0, 'ADDSLOTSRANGE 0 9999')
  ask(1, 'ADDSLOTSRANGE 10000 16383')
  await expect(from({ world }, [1, 2].map(server))).rejects.toThrow('belong to different clusters')
  for (const n of [1, 2]) ask(n, `MEET ${SERVERS[0]} 6379`)
  world.run(5000)
  ask(2, `REPLICATE ${/\w{40}/.exec(ask(0, 'MYID'))}`)
  world.run(7000)
  world.network.names.set('service', SERVERS[2])
  await using({ world }, [{ host: 'service', port: 6379 }], async connections => {
    const { shards } = await surveyCluster(connections)
    expect(shards.map(({ servers }) => hostsOf(servers))).toEqual([[SERVERS[0], 'service'], [SERVERS[1]]])
    expect(await ownAddress(connections, shards[0].replicas[0])).toEqual({ host: SERVERS[2], port: 6379 })
    expect(memberAt(shards[0], server(3)).where).toBe('service:6379')
    expect(memberAt(shards[0], server(2)).info).toBeNull()
    nodes[2].kill()
    const later = await surveyCluster(connections)
    expect(later.nodes.map(answers)).toEqual([true, true, false])
    const byName = { ...server(3), host: 'db-2' }
    expect(serverEntry({ id: 'one', generation: 1, version: 1, members: [byName] }, later.nodes[2])).toBe(
      byName,
    )
  })
})

test('a primary with the record of others stands for itself', async () => {
  const it = await Estate.founded('no')
  it.startServer(4, 1)
  it.world.run(7000)
  expect((await from(it, [server(4)])).primary.host).toBe(SERVERS[0])
  expect(it.ask(4, 'REPLICAOF NO ONE')).toBe('+OK')
  expect(hostsOf(processesOf(await from(it, [server(4)])))).toEqual([server(4).host])
})

test.each([server(5), sentinel(5)])('so does a $kind that goes by such a primary', async seed => {
  const it = await Estate.founded('no')
  for (const each of it.sentinels.values()) each.kill()
  it.startServer(4, 1)
  it.world.run(7000)
  it.ask(4, 'REPLICAOF NO ONE')
  it.start(5, 4, '')
  it.world.run(7000)
  expect(hostsOf((await from(it, [seed])).servers)).toEqual(hostsOf([4, 5].map(server)))
  const compared = await using(it, [seed], async each => (await findGroups(each)).groups[0].look())
  expect(hostsOf(compared)).toEqual(hostsOf([4, 5].map(server)))
})

test("a server that is open to all need not have the sentinels' user", async () => {
  const it = await Estate.founded()
  const flags = ['--sentinel-user', 'watcher', '--sentinel-password', 'secret']
  expect(await it.tool().run(['verify', `${SERVERS[0]}:6379`, ...flags])).toMatchObject({ code: 0 })
  expect((await it.tool().run(['verify', SENTINELS[0], ...flags])).stderr).toContain('refused the user')
})

test("a sentinel is asked as the sentinels' user, also if it takes the servers'", async () => {
  const it = await Estate.founded('no', 1, ['user admin on >secret ~* &* +@all'])
  new VirtualClient(it.world, SENTINELS[0], 26379).ask('ACL SETUSER admin on >secret +info')
  const line = `config get hz -u ${SENTINELS[0]}:26379 --user admin -a secret`
  expect(await it.tool().run(line.split(' '))).toMatchObject({ code: 0, stderr: '' })
})

test('the other site is asked only on request', async () => {
  const east = new SimulatedSite('receipt', 'east').start().found()
  const west = new SimulatedSite('receipt', 'west', east).start().found()
  const records = [east, west].map(({ servers }) => servers[1].node.deployment.record)
  east.until(() => east.ask(east.servers[1], `SITE JOIN ${JSON.stringify(records[1])}`) === 'OK')
  east.world.run(3000)
  const processes = ({ members }) => members.filter(({ kind }) => kind !== 'proxy')
  for (const [at, record] of records.entries()) {
    for (const seed of processes(record).slice(0, 4)) {
      const site = await from(east, [seed])
      expect([site.role, site.primary !== null]).toEqual(at === 0 ? ['active', true] : ['standby', false])
      expect(hostsOf(site.asked)).toEqual(hostsOf(record.members))
      const other = await using(east, [], connections => surveyOtherSite(connections, site))
      expect(hostsOf(other.asked)).toEqual(hostsOf(records[1 - at].members))
    }
  }
  const { watch } = await from(east, processes(records[1]).slice(0, 1), { asksAbroad: true })
  expect(watch.servers.map(({ deployment }) => deployment)).toEqual(['east', 'west', 'west', 'west'])
})
