/*
 * Peers that accept a connection and then send nothing, at each stage: repl-timeout ends the link with
 * Redis's log lines.
 */
import { expect, test, vi } from 'vitest'
import { Life } from '../../simulation/world/life.ts'
import { Servers } from './servers.ts'

const CONNECTING = 'Timeout connecting to the MASTER...'
const PAYLOAD = 'Timeout receiving bulk data from MASTER...'
const FULL = `+FULLRESYNC ${'a'.repeat(40)} 0\r\n`

/** All replies of a primary, one per request; and the log line when the replica gives up. */
const STAGES: [stage: string, says: string[], words: string][] = [
  ['no connection', [], CONNECTING],
  ['PING', [''], CONNECTING],
  ['AUTH', ['+PONG\r\n'], CONNECTING],
  ['REPLCONF', ['+PONG\r\n', '+OK\r\n'], CONNECTING],
  ['the last REPLCONF', ['+PONG\r\n', '+OK\r\n+OK\r\n+OK\r\n'], CONNECTING],
  ['PSYNC', ['+PONG\r\n', '+OK\r\n'.repeat(4)], CONNECTING],
  ['the payload', ['+PONG\r\n', '+OK\r\n'.repeat(4), FULL], PAYLOAD],
  ['the middle of the payload', ['+PONG\r\n', '+OK\r\n'.repeat(4), `${FULL}$1000\r\nREDIS0009`], PAYLOAD],
]

test.each(STAGES)('a primary that is silent at %s', (_, says, words) => {
  const world = new Servers(1, 1, { 'repl-timeout': '5', masterauth: 'secret' })
  const node = world.nodes[0]!
  const dial = vi.spyOn(world.network, 'dial')
  if (says.length === 0) world.network.unplug('node9')
  world.network.splitsPackets = false
  world.network.listen(new Life(world.time, 'node9'), 6379, connection => {
    const left = [...says]
    const data = (): void => {
      const bytes = Buffer.from(left.shift() ?? '')
      connection.send(bytes, 0, bytes.length)
    }
    connection.open({ data, closed() {} })
  })
  node.ask('REPLICAOF node9 6379')
  world.run(4000)
  expect(node.log.join('\n')).not.toContain('Timeout')
  expect(dial).toHaveBeenCalledTimes(1)
  world.run(4000)
  expect(node.log.join('\n')).toContain(words)
  expect(dial).toHaveBeenCalledTimes(2)
})

test('a replica that is silent', () => {
  const world = new Servers(1, 2, { 'repl-timeout': '5', 'repl-ping-replica-period': '1' })
  const [primary, replica] = world.nodes as [(typeof world.nodes)[0], (typeof world.nodes)[0]]
  replica.ask('REPLICAOF node0 6379')
  world.run(1000)
  expect(primary.replication.primary.peers.size).toBe(1)
  // It receives, but sends nothing.
  replica.replication.link.acknowledge = () => {}
  world.run(8000)
  expect(primary.log.join('\n')).toContain('Disconnecting timedout replica (streaming sync)')
})
