/* Members that expire and blessed keys in files, and beside replicas that lack them. */
import { expect, test } from 'vitest'
import { beginRdb, writeKey } from '../../../cli/jobs/backups/scratch-server.ts'
import { rdbForm } from '../../../server/rdb/write/rdb-image.ts'
import { VirtualClient } from '../../simulation/world/client.ts'
import type { Machine } from '../../simulation/world/machine.ts'
import { NodeGroup } from './group.ts'

const WRITES = ['SADDEX s PXAT 4000000000000 MEMBERS 2 a b', 'BLESS SET k NO-EVICT']
const READS = ['SPEXPIRETIME s MEMBERS 2 a c', 'BLESS GET k']
const EXPECTED = ['*2\r\n:4000000000000\r\n:-1', '*1\r\n$8\r\nNO-EVICT']

function answers(group: NodeGroup, machine: Machine, ...lines: string[]): (string | null)[] {
  return lines.map(line => group.ask(machine, ...line.split(' ')))
}

test.each([
  ['SAVE', ''],
  ['SAVE', 'rdb-dialect valkey-9'],
  ['PING', 'appendonly yes\nappendfsync always'],
  ['BGREWRITEAOF', 'appendonly yes'],
  ['BGREWRITEAOF', 'appendonly yes\naof-use-rdb-preamble no'],
])('they survive %s and a restart, and reach a new replica (%j)', (request, config) => {
  const group = new NodeGroup(config)
  answers(group, group.a, 'SADD s c', 'SET k v', ...WRITES, request)
  group.world.run(2000)
  group.restart(group.a)
  for (const server of [group.a, group.replica('b')])
    expect(answers(group, server, ...READS)).toEqual(EXPECTED)
})

test('a file that is rebuilt from backups has them, and keeps the version of Redis 8.8', () => {
  const group = new NodeGroup()
  const { a } = group
  answers(group, a, 'SADD s c', 'SET k v', ...WRITES)
  let file = ''
  const writer = beginRdb((chunk, length) => (file += Buffer.from(chunk.subarray(0, length)).latin1Slice()))
  const { databases, records, values } = a.node.server.keyspace
  const image = rdbForm(writer)(values)
  databases[0].table.each(ref => {
    records.load(ref)
    writeKey(image, databases[0])
  })
  writer.eof()
  writer.flush()
  expect(file).toMatch(/^REDIS0014/)
  a.kill()
  a.disk.install('/dump.rdb', file)
  a.boot()
  expect(answers(group, a, ...READS)).toEqual(EXPECTED)
})

/** A connection with the handshake of Redis 7, which asks for the log from this offset on. */
function olderReplica({ a, world }: NodeGroup, offset: number): { client: VirtualClient; answer: string } {
  const client = new VirtualClient(world, a.host)
  client.ask('REPLCONF capa eof capa psync2')
  client.keepsBytes = true
  client.received = ''
  client.send(`PSYNC ${a.node.replication.history.id} ${offset + 1}`)
  world.run(6000)
  return { client, answer: client.received.trim() }
}

test.each(WRITES)('%s is kept from a replica that lacks it', write => {
  const group = new NodeGroup()
  const { a } = group
  group.replica('b')
  answers(group, a, 'SET k v')
  const offset = a.node.server.replicationLog.end
  const { client, answer } = olderReplica(group, offset)
  expect(answer).toMatch(/^\+CONTINUE/)
  expect(answers(group, a, write)[0]).toMatch(/^-ERR The replica .* Redis 7, which has no /)
  client.close()
  group.world.run(50)
  expect(answers(group, a, write)).toEqual([':1'])
  expect(olderReplica(group, offset).answer).toMatch(/^-ERR Redis 7 cannot load /)
  answers(group, a, 'DEL s k')
  expect(olderReplica(group, offset).answer).toMatch(/^\+FULLRESYNC .*REDIS0010/s)
})
