/* What the tools keep whole besides the majorities: one deployment, its ID, its proxies and its writes. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { keepRecord } from '../../../cli/appliance/membership.ts'
import { Session } from '../../../cli/core/connect/session.ts'
import { memberAt } from '../../../cli/core/deployment/model.ts'
import { survivorsIn } from '../../../cli/jobs/members/founders.ts'
import { withWayFor } from '../../../cli/jobs/members/successor.ts'
import { type DeploymentMember, membersOf } from '../../../shared/replication/deployment.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'
import { Estate, hosts, sentinel, server } from './estate.ts'

const THREE = hosts(1, 2, 3)
const proxy = (n: number): DeploymentMember => ({ kind: 'proxy', host: `10.0.3.${n}`, port: 6379 })
const lookAt = (it: Estate) => it.operate(op => op.site())
const proxiesOf = async (it: Estate) => membersOf((await lookAt(it)).record, 'proxy')

test('one wiped host of three is not founded again', async () => {
  const it = await Estate.founded()
  it.kill(1, 2)
  it.startServer(3)
  const now = await lookAt(it)
  expect(() => survivorsIn(now, null)).toThrow('members found <hosts> --accept-loss')
})

test.each(['receipt', 'no'])('two are, with the wanted primary and all sentinels: %s', async mode => {
  const it = await Estate.founded(mode)
  it.kill(3)
  for (const n of [1, 2]) it.startServer(n, 1)
  it.world.run(1000)
  const now = await lookAt(it)
  expect(() => survivorsIn(now, '10.0.1.3:6379')).toThrow('is down or no voter')
  const { members } = await it.found({ ...survivorsIn(now, '10.0.1.2:6379'), acceptLoss: true })
  expect(members).toMatchObject([...hosts(1, 2), sentinel(3)])
  expect(it.primary()).toBe(2)
})

test('the sentinels have their record again after a refused failover to Redis', async () => {
  const it = await Estate.founded('no')
  it.startServer(4, 1, '')
  it.world.run(8000)
  // The simulator has no Redis, so a replica passes for one.
  const { info } = Session.prototype
  const spy = vi.spyOn(Session.prototype, 'info').mockImplementation(async function (...sections) {
    const ofRedis = this.remoteIp === server(4).host && { isOurs: false }
    return { ...(await info.apply(this, sections)), ...ofRedis }
  })
  onTestFinished(() => spy.mockRestore())
  const take = async () => {
    expect(it.orders).toHaveLength(3)
    throw new Error('not fit')
  }
  const now = await lookAt(it)
  await expect(
    it.operate(op => withWayFor(op, now, memberAt(now, server(4)), { what: '', take }).take()),
  ).rejects.toThrow('not fit')
  it.world.run(11_000)
  expect((await lookAt(it)).sentinels.map(({ record }) => record?.id)).toEqual(['one', 'one', 'one'])
})

test('a working proxy waits for its replacement, and the plan tells when the last one leaves', {
  tags: 'release',
}, async () => {
  const it = await Estate.founded()
  const start = (n: number) => new ProxyMachine(it.world, proxy(n).host, [1, 2, 3].map(sentinel)).boot()
  await it.change([...THREE, proxy(1)])
  start(1)
  it.world.run(2000)
  const replace = () => it.change([...THREE, proxy(2)], { isNew: ({ host }) => host === proxy(2).host })
  for (const _ of [1, 2]) await expect(replace()).rejects.toThrow('the proxy 10.0.3.1:6379 stays until')
  start(2)
  await replace()
  expect(await proxiesOf(it)).toMatchObject([proxy(2)])
  expect(it.told.join()).not.toContain('no listed proxy')
  await it.change(THREE, { dryRun: true })
  expect(it.told.at(-1)).toContain('no listed proxy')
})

test('up lists its proxy before it runs, and unlists only its former one', async () => {
  const it = await Estate.founded()
  const local = (port: number): DeploymentMember => ({ kind: 'proxy', host: '127.0.0.1', port })
  await it.change([...THREE, local(1), local(2)])
  const infos = (await lookAt(it)).servers.map(({ info }) => info)
  await it.operate(op => keepRecord(op, infos, false, 1), { seeds: [...THREE, local(3)] })
  expect(await proxiesOf(it)).toMatchObject([local(2), local(3)])
})

test('a change leaves enough replicas for min-replicas-to-write', async () => {
  const it = await Estate.founded()
  it.ask(1, 'CONFIG SET min-replicas-to-write 2')
  await expect(it.change(hosts(1, 2))).rejects.toThrow('1 replica, and min-replicas-to-write is 2')
  it.kill(3)
  it.start(4)
  await it.change(hosts(1, 2, 4))
  expect(it.ask(1, 'SET k w')).toBe('+OK')
})

test('a server that is listed by its IP gets its vote by its name, but does not replace itself', async () => {
  const it = await Estate.founded()
  it.startServer(4)
  it.world.network.names.set('db-4', server(4).host)
  const named = { ...server(4), host: 'db-4' }
  await it.change([...THREE, { ...server(4), role: 'learner' }])
  expect((await it.change(present => [...present, named])).members).toMatchObject([...THREE, server(4)])
  await expect(it.change([...THREE, named])).rejects.toThrow('answers with the ID of')
})
