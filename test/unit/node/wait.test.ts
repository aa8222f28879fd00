/* What WAIT and WAITAOF wait for. */
import { expect, test } from 'vitest'
import { Trio } from '../../simulation/quorum/trio.ts'

test.each([
  ['GETACK', ''],
  ['PING', 'repl-ping-replica-period 1'],
  ['the marks of backups', 'backup-to s3://bucket'],
])('a replica that has all writes counts without %s', (_, config) => {
  const it = new Trio(config, 2)
  const [a] = it.servers
  const client = it.connect(a)
  const counts = () => ['MULTI', 'WAIT 1 0', 'WAITAOF 1 1 0', 'EXEC'].map(line => client.ask(line)).at(-1)
  it.world.run(2000)
  client.ask('SET k v')
  expect(client.ask('WAITAOF 1 1 0')).toBe('*2\r\n:1\r\n:1')
  it.isolate(a)
  it.world.run(12_000)
  expect([client.ask('WAIT 2 1'), client.ask('WAIT 2 1')]).toEqual([':1', ':1'])
  expect(counts()).toBe('*2\r\n:1\r\n*2\r\n:1\r\n:1')
  client.ask('SET k w')
  it.world.run(2500)
  expect([client.ask('WAIT 1 1'), counts()]).toEqual([':0', '*2\r\n:0\r\n*2\r\n:1\r\n:0'])
})

test('a replica without a file does not count for writes from before the log began', () => {
  const it = new Trio('appendonly no', 1)
  const client = it.connect(it.servers[0])
  client.ask('SET k v')
  it.add()
  it.world.run(1500)
  expect([client.ask('WAIT 1 10'), client.ask('WAITAOF 0 1 10')]).toEqual([':1', '*2\r\n:0\r\n:0'])
})
