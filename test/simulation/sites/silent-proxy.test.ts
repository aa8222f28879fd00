/* A proxy whose last report comes before the record that lists it. */
import { expect, test } from 'vitest'
import { Site } from './site.ts'

test('it is forgotten when it is removed', () => {
  const site = new Site('no').start()
  const { sentinels, servers, world } = site
  const write = (verb, version, members) => {
    const record = { id: servers[1].node.deployment.id, generation: 1, version, members }
    expect(site.ask(servers[1], `DEPLOYMENT ${verb} ${JSON.stringify(record)}`)).toContain('OK')
    world.run(4000)
  }
  const shown = () => JSON.stringify(site.ask(sentinels[1], 'SENTINEL PROXIES m'))
  world.run(3000)
  site.ask(sentinels[1], 'SENTINEL PROXY m one 10.0.9.9 6380 ok')
  expect(shown()).toContain('10.0.9.9')
  write('FOUND', 1, [...site.entries([1, 2, 3]), { kind: 'proxy', host: '10.0.9.9', port: 6380 }])
  write('SET', 2, site.entries([1, 2, 3]))
  expect(shown()).not.toContain('10.0.9.9')
})
