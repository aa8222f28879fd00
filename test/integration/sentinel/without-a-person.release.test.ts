/* Two faults that an appliance with quorum writes gets over by itself, with real processes and a proxy. */
import { beforeAll, expect, test } from 'vitest'
import {
  type Appliance,
  agreedPrimary,
  masterName,
  startAppliance,
  until,
  untilWhole,
} from '../../support/appliance.ts'
import { fakeReboot } from '../../support/reboot.ts'
import { plain } from '../../support/reply.ts'
import { type ServerProcess, startProxy } from '../../support/servers.ts'
import { at, holdfast } from '../cli/tool.ts'

let appliance: Appliance
let proxy: ServerProcess
const count = async () => plain(await proxy.send('INCR', 'counter'))

beforeAll(async () => {
  appliance = await startAppliance('appendonly yes\nquorum-writes receipt')
  proxy = await startProxy(
    appliance.sentinels.map(({ port }) => port),
    { args: ['--hold-timeout', '300000'] },
  )
})

test('all servers lose power: they go on, and status warns until that is acknowledged', async () => {
  const { servers, sentinels } = appliance
  const before = Number(await count())
  await Promise.all(servers.map(server => server.kill9()))
  for (const { directory } of servers) fakeReboot(directory)
  await Promise.all(servers.map(server => server.start()))
  const primary = await untilWhole(appliance)
  expect(Number(await count())).toBe(before + 1)
  const status = async () => (await holdfast('status', at(sentinels[0]))).out
  const remedy = `holdfast cli ${at(primary)} quorum acknowledge-loss`
  expect(await until('status warns', status, text => text.includes(remedy))).toContain('may be missing')
  expect((await holdfast(...remedy.split(' ').slice(1))).code).toBe(0)
  await until('the warning ends', status, text => !text.includes('may be missing'))
})

test('the primary and two sentinels die: the proxy and the last sentinel follow the next primary', async () => {
  const [last, ...others] = appliance.sentinels
  const old = await untilWhole(appliance)
  const before = Number(await count())
  await Promise.all([old, ...others].map(each => each.kill9()))
  await last.send('SENTINEL', 'SET', masterName, 'down-after-milliseconds', '1000')
  expect(Number(await count())).toBe(before + 1)
  const next = await agreedPrimary({ ...appliance, sentinels: [last] }, old)
  await last.send('SENTINEL', 'SET', masterName, 'down-after-milliseconds', '600000')
  await Promise.all([old, ...others].map(each => each.start()))
  expect(await untilWhole(appliance)).toBe(next)
})
