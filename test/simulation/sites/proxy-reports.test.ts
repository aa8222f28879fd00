/* What the sentinels make of the reports of proxies. */
import { expect, test } from 'vitest'
import { observe } from '../../../sentinel/info/health.ts'
import { deploymentVerdict } from '../../../shared/health/deployment.ts'
import { parseInfo } from '../../../shared/health/fields.ts'
import { VirtualClient } from '../world/client.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'
import { Site } from './site.ts'

test('the journal has each death of a proxy once, and neither a clean stop nor a shared address', () => {
  const site = new Site()
  const { proxies, sentinels, world } = site
  world.written = { server: [], sentinel: [], proxy: [] }
  site.start().found()
  for (const n of [1, 2]) new ProxyMachine(world, `10.0.4.${n}`, [sentinels[1]], 'announce-ip app').boot()
  proxies[1].kill()
  proxies[2].shutDown()
  proxies[3].kill()
  world.run(1000)
  for (const n of [1, 2]) proxies[n].boot()
  world.run(14_000)
  const { entries } = sentinels[2].node.sentinel.journals.get('m').journal
  const told = entries.filter(({ severity, text }) => severity !== 'info' && text.includes('proxy'))
  expect(told.map(({ text }) => text)).toEqual([
    expect.stringContaining('The proxy 10.0.3.1:6379 has died'),
    expect.stringContaining('The proxy 10.0.3.3:6379 is down'),
  ])
})

test('a proxy that is full, or nearly so, is a condition', () => {
  const { sentinels, world } = new Site().start().found()
  const proxy = new ProxyMachine(world, '10.0.4.1', [sentinels[1]], 'maxclients 10')
  proxy.boot()
  const codesWithMore = (clients: number) => {
    for (let n = 0; n < clients; n++) new VirtualClient(world, proxy.host)
    world.run(1500)
    const { sentinel } = sentinels[2].node
    const sources = { where: '', info: {}, now: sentinel.now(), infoOf: ({ info }) => parseInfo(info) }
    const { problems } = deploymentVerdict(observe(sentinel.state, sentinel.state.masters.get('m'), sources))
    return problems.filter(({ address }) => address === '10.0.4.1:6379').map(({ code }) => code)
  }
  expect([8, 1, 1].map(codesWithMore)).toEqual([[], ['proxy-near-limit'], ['proxy-full']])
})

test("a proxy's certificate that expires is a condition", () => {
  const { proxies, sentinels, world } = new Site().start().found()
  const codesIn = (days: number) => {
    const server = { expiresAt: proxies[1].node.ports.clock.wallMs() + days * 86_400_000 }
    proxies[1].node.ports.certificates = () => ({ server })
    world.run(1500)
    const { sentinel } = sentinels[2].node
    const sources = { where: '', info: {}, now: sentinel.now(), infoOf: ({ info }) => parseInfo(info) }
    const { problems } = deploymentVerdict(observe(sentinel.state, sentinel.state.masters.get('m'), sources))
    return problems.map(({ address, code }) => `${address} ${code}`).join()
  }
  expect([40, 20, -1].map(codesIn)).toEqual([
    '',
    '10.0.3.1:6379 certificate-expiring',
    '10.0.3.1:6379 certificate-expired',
  ])
})
