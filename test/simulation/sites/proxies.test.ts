/* Proxies and sentinels know each other. */
import { expect, test } from 'vitest'
import { VirtualClient } from '../world/client.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'
import { Site } from './site.ts'

function sidecar(site: Site, n: number, sentinels = [site.sentinels[1]], config = ''): ProxyMachine {
  const proxy = new ProxyMachine(site.world, `10.0.4.${n}`, sentinels, config)
  proxy.boot()
  return proxy
}

test('a proxy outlives all the sentinels of its file, and restarts with the help of `logins-from`', () => {
  const site = new Site().start().found()
  const proxy = sidecar(site, 1)
  const client = new VirtualClient(site.world, proxy.host)
  client.ask('PING')
  for (const n of [1, 2, 3]) {
    site.replace(n, n + 3)
    expect(proxy.node.backend.shard.primary.host, "the proxy's primary").toBe(site.servers[site.primary].host)
    expect(client.ask('INCR n')).toBe(`:${n}`)
  }
  expect(proxy.node.backend.connected).toBe(3)
  proxy.kill()
  site.sentinels[4].kill()
  proxy.neighbour = site.sentinels[4]
  proxy.boot()
  expect(site.ask(proxy, 'GET n')).toBe('3')
})

test('sentinels know which proxies serve', () => {
  const site = new Site().start().found()
  const { proxies, world } = site
  const states = () => site.rows(3, 'PROXIES').map(({ ip, listed, state }) => `${ip} ${listed} ${state}`)
  const [leaving, dying] = [sidecar(site, 1), sidecar(site, 2, undefined, 'announce-ip app')]
  world.run(500)
  expect(states()).toEqual(['10.0.3.1 1 ok', '10.0.3.2 1 ok', '10.0.3.3 1 ok', '10.0.4.1 0 ok', 'app 0 ok'])
  site.mark([proxies[3]], { drained: true })
  for (const each of [leaving, proxies[1]]) each.shutDown()
  dying.kill()
  proxies[2].pause(6000)
  world.run(5500)
  expect(states()).toEqual(['10.0.3.1 1 down', '10.0.3.2 1 down', '10.0.3.3 1 drained', 'app 0 down'])
  expect(site.ask(proxies[3], 'SET k v')).toBe('OK')
  site.mark([proxies[3]], { drained: false })
  expect(states().slice(1, 3)).toEqual(['10.0.3.2 1 ok', '10.0.3.3 1 ok'])
  proxies[2].kill()
  site.change(all => all.filter(({ host }) => host !== proxies[2].host))
  world.run(4000)
  expect(states()).toEqual(['10.0.3.1 1 down', '10.0.3.3 1 ok', 'app 0 down'])
  site.lose(1, 2)
  for (const each of [site.servers[3], proxies[3]]) each.kill()
  world.run(300_000)
  expect(states()).toHaveLength(2)
})

test.each(['two', ''])("a proxy ignores a foreign sentinel with a higher epoch (its ID is '%s')", id => {
  const site = new Site().start().found()
  const other = new Site('no', id, site).start()
  if (id !== '') other.found()
  other.ask(other.sentinels[1], 'SENTINEL FAILOVER m')
  site.world.run(1000)
  const proxy = sidecar(site, 1, [other.sentinels[1], site.sentinels[1]], 'deployment-id one')
  site.world.run(1500)
  const unbound = sidecar(site, 2, [other.sentinels[2], site.sentinels[1]])
  other.sentinels[2].pause(500)
  site.world.run(1500)
  expect(unbound.node.backend.shard.primary.host).toBe('10.0.1.1')
  expect(proxy.node.backend.shard.primary.host).toBe('10.0.1.1')
  site.lose(1, 2, 3)
  site.world.run(5000)
  // Without the directive, its file counts again when its deployment is gone.
  expect(unbound.node.backend.shard.primary.host).toBe(other.master(2).ip)
  expect(proxy.node.backend.shard.primary.host).toBe('10.0.1.1')
})
