import { expect, test } from 'vitest'
import { ClusterNode, NodeFlag } from '../../../server/cluster/cluster-node.ts'
import { type EndpointType, SLOT_COUNT, Topology } from '../../../server/cluster/topology.ts'

const node = (letter: string): ClusterNode => new ClusterNode(letter.repeat(40), NodeFlag.primary)

test('a slot is settled while it is ours and does not move', () => {
  const [me, other] = [node('a'), node('b')]
  const topology = new Topology(me)
  const slot = SLOT_COUNT - 1
  const steps = [
    () => topology.setOwner(slot, me),
    () => topology.setMigrating(slot, other),
    () => topology.setMigrating(slot, null),
    () => topology.setOwner(slot, other),
  ]
  const seen = steps.map(step => {
    step()
    return topology.settled[slot]
  })
  expect(seen).toEqual([1, 0, 1, 0])
  expect([me.slotCount, other.slotCount]).toEqual([0, 1])
})

test.each<[EndpointType, string, string]>([
  ['ip', 'b.example', '10.0.0.2:6379'],
  ['hostname', 'b.example', 'b.example:6379'],
  ['hostname', '', '?:6379'],
  ['unknown-endpoint', 'b.example', ':6379'],
])('a redirect by %s to a node named "%s" leads to %s', (endpointType, hostname, address) => {
  const topology = Object.assign(new Topology(node('a')), { endpointType })
  const other = Object.assign(node('b'), { ip: '10.0.0.2', tcpPort: 6379, hostname })
  expect(topology.address(other, false)).toBe(address)
})
