/* `shutdown-on-sigterm failover`: a primary that receives SIGTERM hands over first, so nothing is lost. */
import { expect, test } from 'vitest'
import { agreedPrimary, masterName, until } from '../../support/appliance.ts'
import { plain } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast, startSentinel } from '../../support/servers.ts'
import { describeAccounting, expectSound, WordLoad } from '../../support/word-load.ts'

const config = 'repl-diskless-sync-delay 0\nshutdown-on-sigterm failover\n'

async function startSet(replicas: number): Promise<ServerProcess[]> {
  const primary = await startHoldfast({ config })
  const follow = { config: `${config}replicaof 127.0.0.1 ${primary.port}\n` }
  const others = await Promise.all(Array.from({ length: replicas }, () => startHoldfast(follow)))
  await until(
    'all are in sync',
    async () => String(await info(primary)),
    text => (text.match(/state=online/g) ?? []).length === replicas,
  )
  return [primary, ...others]
}

async function info(server: ServerProcess): Promise<unknown> {
  const client = await server.connect()
  const reply = plain(await client.send('INFO', 'replication'))
  client.close()
  return reply
}

test('with sentinels: a load loses nothing and is not refused', { tags: 'release' }, async () => {
  const servers = await startSet(2)
  const primary = servers[0]!
  const watched = [
    `sentinel monitor ${masterName} 127.0.0.1 ${primary.port} 2`,
    `sentinel down-after-milliseconds ${masterName} 5000`,
  ].join('\n')
  const watch = () => startSentinel({ config: watched })
  const appliance = { servers, sentinels: await Promise.all([watch(), watch(), watch()]) }
  const admin = await appliance.sentinels[0]!.connect()
  await until(
    'the sentinel knows everybody',
    async () => String(plain(await admin.send('SENTINEL', 'MASTER', masterName))),
    text => /num-slaves,2,num-other-sentinels,2/.test(text),
  )
  admin.close()
  const lines = Array.from({ length: 60_000 }, (_, at) => `line ${at}`)
  const load = new WordLoad(appliance, lines)
  const done = load.run()
  await load.reached(15_000)
  process.kill(primary.pid, 'SIGTERM')
  await done
  await primary.exited()
  expect(primary.exitCode).toBe(0)
  await expect.poll(() => primary.output).toMatch(/Handed over to 127\.0\.0\.1:\d+ in \d+ ms/)
  const promoted = await agreedPrimary(appliance, primary)
  const account = await load.accountFor(promoted)
  console.log(describeAccounting('SIGTERM of the primary', account))
  expectSound(account, lines.length)
  expect(account.lost).toBe(0)
  load.close()
})

test('a sentinel that has no replica to promote yet is asked again, and writes go on', async () => {
  const [primary, replica] = (await startSet(1)) as [ServerProcess, ServerProcess]
  const [writer, reader] = await Promise.all([primary.connect(), replica.connect()])
  await writer.send('CONFIG', 'SET', 'shutdown-timeout', 60)
  await reader.send('CONFIG', 'SET', 'replica-priority', 0)
  const sentinel = await startSentinel({
    config: `sentinel monitor ${masterName} 127.0.0.1 ${primary.port} 1`,
  })
  const admin = await sentinel.connect()
  await admin.send('SENTINEL', 'DEBUG', 'INFO-PERIOD', 500)
  await until(
    'the primary has had a hello',
    async () => String(plain(await writer.send('INFO', 'commandstats'))),
    text => text.includes('cmdstat_publish'),
  )
  process.kill(primary.pid, 'SIGTERM')
  await until(
    'the sentinel has refused',
    () => primary.output,
    text => text.includes('NOGOODSLAVE'),
  )
  expect(plain(await writer.send('INCR', 'meanwhile'))).toBe(1)
  await reader.send('CONFIG', 'SET', 'replica-priority', 100)
  for (const client of [writer, reader, admin]) client.close()
  await primary.exited()
  await expect.poll(() => primary.output).toContain(`Handed over to 127.0.0.1:${replica.port}`)
})

test('without sentinels: the replica that is ready first takes over', async () => {
  const [primary, replica] = (await startSet(1)) as [ServerProcess, ServerProcess]
  const writer = await primary.connect()
  await writer.send('SET', 'key', 'value')
  process.kill(primary.pid, 'SIGTERM')
  await primary.exited()
  await expect.poll(() => primary.output).toContain(`Handed over to 127.0.0.1:${replica.port}`)
  expect(String(await info(replica))).toMatch(/role:master/)
  const reader = await replica.connect()
  expect(plain(await reader.send('GET', 'key'))).toBe('value')
  reader.close()
})

test('a replica that still makes its append only file ends when it is made', {
  tags: 'release',
}, async () => {
  const primary = await startHoldfast({ config })
  const writer = await primary.connect()
  await writer.send('DEBUG', 'POPULATE', 200_000)
  writer.close()
  const follow = `${config}appendonly yes\nreplicaof 127.0.0.1 ${primary.port}\n`
  const replica = await startHoldfast({ config: follow })
  await until(
    'the full sync is over',
    () => replica.output,
    text => text.includes('MASTER <-> REPLICA sync: Finished with success'),
  )
  process.kill(replica.pid, 'SIGTERM')
  await replica.exited()
  expect(replica.exitCode).toBe(0)
})

test('a primary without replicas, and a replica, just end', async () => {
  const [primary, replica] = (await startSet(1)) as [ServerProcess, ServerProcess]
  process.kill(replica.pid, 'SIGTERM')
  await replica.exited()
  process.kill(primary.pid, 'SIGTERM')
  await primary.exited()
  expect([replica.exitCode, primary.exitCode]).toEqual([0, 0])
  expect(primary.output + replica.output).not.toContain('Handing over')
})
