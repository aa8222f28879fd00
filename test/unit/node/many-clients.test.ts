/* Among many clients INFO does not look at each, and says the same as if it did. */
import { expect, test } from 'vitest'
import { parseInfo } from '../../../shared/health/fields.ts'
import { VirtualClient } from '../../simulation/world/client.ts'
import { NodeGroup } from './group.ts'

test.for([0, 150])('beside %i idle clients', idle => {
  const group = new NodeGroup()
  const { world } = group
  const connect = () => new VirtualClient(world, 'a')
  const admin = connect()
  for (let n = 0; n < idle; n++) connect()
  const figures = () => {
    world.run(50)
    const info = parseInfo(admin.ask('INFO')!)
    const names = ['connected_clients', 'blocked_clients', 'pubsub_clients', 'client_recent_max_input_buffer']
    return [...names, 'mem_clients_normal'].map(name => Number(info[name]))
  }
  group.replica('b')
  const [, , , , usual] = figures()
  const clients = ['BLPOP l 0', 'BLPOP m 0', 'SUBSCRIBE c d', 'SSUBSCRIBE c', 'MONITOR'].map(line => {
    const client = connect()
    client.send(line)
    return client
  })
  const slow = connect()
  slow.write('x'.repeat(5000))
  const busy = figures()
  expect(busy.slice(0, 4)).toEqual([idle + 7, 2, 2, 5000])
  expect(busy[4]).toBeGreaterThanOrEqual(5000)
  admin.ask('RPUSH l 1')
  clients[2]!.send('UNSUBSCRIBE')
  clients[4]!.send('RESET')
  expect(figures().slice(0, 3)).toEqual([idle + 7, 1, 1])
  for (const client of [...clients, slow]) client.close()
  const after = figures()
  expect(after.slice(0, 4)).toEqual([idle + 1, 0, 0, 0])
  expect(after[4]).toBeLessThan(usual! + 5000)
})
