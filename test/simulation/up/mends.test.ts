/* For each rule in test/rules/areas/up-finds.ts, the events that need it. */
import { expect, test } from 'vitest'
import { start } from '../proxy/start.ts'
import { VirtualClient } from '../world/client.ts'
import { VirtualMedium } from '../world/medium.ts'

test('a proxy waits for the successor of a primary that has started on damaged files', () => {
  const { ask, deployment, proxy, servers, world } = start('no')
  ask('SET k v')
  world.run(1500)
  for (const sentinel of deployment.sentinels) sentinel.pause(500)
  servers[0].kill()
  const medium = new VirtualMedium(servers[0].disk)
  medium.truncate(
    medium
      .sizes()
      .keys()
      .find(path => path.endsWith('.incr.aof')),
    10,
  )
  servers[0].boot()
  world.run(50)
  expect(ask('GET k', servers[0])).toContain('damaged files')
  expect(new VirtualClient(world, proxy.host).ask('GET k'), 'the read').toBe('$1\r\nv')
})
