/* Who gets the places of `maxclients` through a trunk. */
import { expect, test } from 'vitest'
import { Frame, HEAD_BYTES } from '../../../shared/net/trunk/frames.ts'
import { VirtualClient } from '../world/client.ts'
import { start } from './start.ts'

function startWithPassword(config = '') {
  const it = start('receipt', ['maxclients 120', 'masterauth secret'], config)
  for (const each of it.deployment.sentinels) it.deployment.command(each, 'SENTINEL SET m auth-pass secret')
  for (const each of it.servers) it.ask('CONFIG SET requirepass secret', each)
  it.world.run(2000)
  const sockets = () =>
    [...it.world.network.sockets].filter(
      ({ life, remoteHost }) =>
        life.host === it.proxy.node.backend.shard.primary.host && remoteHost === it.proxy.host,
    ).length
  return { ...it, sockets }
}

test('connections that have not logged in cannot fill the server with circuits', () => {
  const it = startWithPassword()
  const { byId } = it.servers[0].node.server.clients
  const before = byId.size
  const frames = Buffer.alloc(200 * HEAD_BYTES)
  for (let n = 0; n < 200; n++) frames.set([0, 0, 0, n + 1, Frame.open], n * HEAD_BYTES)
  const flood = () => {
    const stranger = new VirtualClient(it.world, it.servers[0].host)
    stranger.ask('PROXY TRUNK')
    stranger.keepsBytes = true
    stranger.write(frames.toString('latin1'))
    it.world.run(20)
    return stranger
  }
  flood().close()
  it.world.run(20)
  for (let n = 0; n < 3; n++) flood()
  expect(byId.size - before).toBe(10 + 1 + 1)
  for (let n = 1; n <= 30; n++) expect(it.connect('AUTH secret').ask('INCR n')).toBe(`:${n}`)
  expect(it.sockets()).toBe(1)
})

test('all clients of a proxy without a login move to one trunk in a failover', () => {
  const it = startWithPassword()
  const clients = Array.from({ length: 100 }, () => it.connect('AUTH secret'))
  it.failOver()
  for (const [at, client] of clients.entries()) expect(client.ask('INCR n')).toBe(`:${at + 1}`)
  expect(it.sockets()).toBe(1)
})

test.each([
  ['masterauth secret', false],
  ['', true],
])('clients that do not log in keep no other out of a proxy with "%s"', (config, takesSockets) => {
  const it = startWithPassword(config)
  for (let n = 0; n < 30; n++) new VirtualClient(it.world, it.proxy.host)
  expect([it.connect('AUTH secret').ask('INCR n'), it.sockets() > 1]).toEqual([':1', takesSockets])
})
