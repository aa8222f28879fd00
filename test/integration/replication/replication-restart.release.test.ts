/*
 * Servers that end and start again from their files, in each pairing of Holdfast with itself and with a real
 * redis-server: a server that has lost nothing continues where it was, and one that has receives everything.
 */
import { beforeEach, describe, expect, test } from 'vitest'
import { until } from '../../support/appliance.ts'
import { freePort } from '../../support/free-port.ts'
import { type ServerProcess, startHoldfast, startRedis } from '../../support/servers.ts'
import { ask, digest, directoriesOfEachTest, info, saved, shutDown } from '../persistence/saving-fixture.ts'
import { NO_PINGS } from './replication-fixture.ts'

type Kind = 'holdfast' | 'redis'

const newDirectory = directoriesOfEachTest()
const COMMON = ['--repl-diskless-sync-delay', '0', '--save', '3600 1', '--repl-ping-replica-period', '1']

const mixedPairings: [Kind, Kind][] = [
  ['holdfast', 'redis'],
  ['redis', 'holdfast'],
]

function start(kind: Kind, ...args: string[]): Promise<ServerProcess> {
  const options = { directory: newDirectory(), args: [...COMMON, ...args] }
  return kind === 'redis' ? startRedis(options) : startHoldfast(options)
}

const number = async (server: ServerProcess, field: string): Promise<number> =>
  Number(await info(server, field))

async function linked(replica: ServerProcess): Promise<void> {
  const status = (): Promise<string | undefined> => info(replica, 'master_link_status')
  await until(`${replica.port} follows`, status, up => up === 'up')
}

/** Waits until the replica has reached the primary, and checks that both have the same data. */
async function same(primary: ServerProcess, replica: ServerProcess): Promise<void> {
  await linked(replica)
  const client = await primary.connect()
  const [, acknowledged] = await client.pipeline([
    ['SET', 'mark', performance.now()],
    ['WAIT', 1, 10_000],
  ])
  client.close()
  expect(acknowledged).toMatchObject({ kind: 'integer', value: 1 })
  // A key may expire between two digests.
  const digests = (): Promise<string[]> => Promise.all([digest(replica), digest(primary)])
  await until('both have the same data', digests, ([a, b]) => a === b)
}

async function write(server: ServerProcess, from: number, count: number): Promise<void> {
  const client = await server.connect()
  const requests: string[][] = []
  for (let n = from; n < from + count; n++) {
    requests.push(['SELECT', String(n % 3)], ['SET', `key:${n}`, `value ${n}`], ['LPUSH', 'list', String(n)])
  }
  await client.pipeline(requests)
  client.close()
}

function testPairing(first: Kind, second: Kind): void {
  let primary: ServerProcess
  let replica: ServerProcess
  beforeEach(async () => {
    primary = await start(first)
    replica = await start(second, '--replicaof', `127.0.0.1 ${primary.port}`)
    await write(primary, 0, 500)
    await same(primary, replica)
  })

  test('a replica that ends well and starts again goes on where it was', async () => {
    const id = await info(primary, 'master_replid')
    expect(await shutDown(replica, 'SAVE')).toBe(0)
    await write(primary, 500, 500)
    await replica.start()
    await same(primary, replica)
    expect(await number(primary, 'sync_full')).toBe(1)
    expect(await number(primary, 'sync_partial_ok')).toBe(1)
    expect(await info(replica, 'master_replid')).toBe(id)
    await write(primary, 1000, 10)
    await same(primary, replica)
  })

  test('a replica that was killed goes on from its last save', async () => {
    // The save that a full sync begins if there are save points.
    await saved(replica)
    expect(await ask(replica, 'BGSAVE')).toMatch(/^\+Background/)
    await saved(replica)
    await write(primary, 500, 500)
    await same(primary, replica)
    await replica.kill9()
    await write(primary, 1000, 10)
    await replica.start()
    await same(primary, replica)
    expect(await number(primary, 'sync_full')).toBe(1)
    expect(await number(primary, 'sync_partial_ok')).toBe(1)
  })

  test('a primary that ends well and starts again lets its replicas go on', async () => {
    const id = await info(primary, 'master_replid')
    const offset = await number(primary, 'master_repl_offset')
    expect(await shutDown(primary)).toBe(0)
    await primary.start()
    await same(primary, replica)
    expect(await number(primary, 'sync_full')).toBe(0)
    expect(await number(primary, 'sync_partial_ok')).toBe(1)
    expect(await info(primary, 'master_replid2')).toBe(id)
    expect(await info(primary, 'master_replid')).not.toBe(id)
    expect(await info(replica, 'master_replid')).toBe(await info(primary, 'master_replid'))
    expect(await number(replica, 'slave_repl_offset')).toBeGreaterThan(offset)
    await write(primary, 500, 500)
    await same(primary, replica)
  })

  test('a primary that starts from an old file gives its replicas everything', async () => {
    // As in Redis; without this setting, our replica keeps for a while what the primary lost.
    if (second === 'holdfast') await ask(replica, 'CONFIG', 'SET', 'replica-lineage-guard-seconds', 0)
    expect(await ask(primary, 'SAVE')).toBe('+OK')
    await write(primary, 500, 500)
    await same(primary, replica)
    await primary.kill9()
    await primary.start()
    await same(primary, replica)
    expect(await number(primary, 'sync_full')).toBe(1)
    expect(await number(primary, 'sync_partial_ok')).toBe(0)
    expect(await ask(replica, 'EXISTS', 'key:990')).toBe(':0')
  })

  test('keys that expire while the primary is down go on its replicas, too', async () => {
    await ask(primary, 'SET', 'short', 'life', 'PX', 1500)
    await same(primary, replica)
    expect(await shutDown(primary)).toBe(0)
    const gone = (): Promise<string> => ask(replica, 'EXISTS', 'short')
    await until('the key expires', gone, text => text === ':0')
    await primary.start()
    await same(primary, replica)
    expect(await number(primary, 'sync_full')).toBe(0)
    // A replica counts all existing keys, expired or not.
    const counts = async (): Promise<string[]> => [await ask(primary, 'DBSIZE'), await ask(replica, 'DBSIZE')]
    await until('it is gone everywhere', counts, ([ours, theirs]) => ours === theirs)
  })

  test('a replica promoted while its primary is down is followed by it without a full sync', async () => {
    // In another database than 0, which the stream has selected.
    await ask(primary, 'SWAPDB', 0, 5)
    await write(primary, 501, 1)
    await write(primary, 502, 1)
    await same(primary, replica)
    expect(await shutDown(primary)).toBe(0)
    await ask(replica, 'REPLICAOF', 'NO', 'ONE')
    await write(replica, 1000, 100)
    const old = first === 'redis' ? startRedis : startHoldfast
    const args = [...COMMON, '--replicaof', `127.0.0.1 ${replica.port}`]
    const again = await old({ directory: primary.directory, args })
    await same(replica, again)
    expect(await number(replica, 'sync_full')).toBe(0)
    expect(await number(replica, 'sync_partial_ok')).toBe(1)
  })

  test('a replica that wrote of its own in the meantime is given everything', async () => {
    expect(await shutDown(replica, 'SAVE')).toBe(0)
    const other = second === 'redis' ? startRedis : startHoldfast
    const alone = await other({ directory: replica.directory, args: COMMON })
    await write(alone, 5000, 10)
    expect(await shutDown(alone, 'SAVE')).toBe(0)
    await replica.start()
    await same(primary, replica)
    expect(await ask(replica, 'EXISTS', 'key:5000')).toBe(':0')
  })
}

describe.each([['holdfast', 'holdfast']])('%s with %s as its replica', testPairing)
describe.each(mixedPairings)('%s with %s as its replica', { tags: 'release' }, testPairing)

test('a primary killed in another database than 0 goes on there as a replica', async () => {
  const port = await freePort()
  const directory = newDirectory()
  const primary = await startHoldfast({ directory, port, args: COMMON })
  const replica = await start('holdfast', '--replicaof', `127.0.0.1 ${port}`)
  await linked(replica)
  const client = await primary.connect()
  await client.pipeline([['SELECT', '7'], ['SET', 'a', '1'], ['BGSAVE']])
  await saved(primary)
  // The stream is in database 7, and the commands that follow do not select it again.
  await client.pipeline([
    ['SET', 'b', '2'],
    ['WAIT', '1', '10000'],
  ])
  client.close()
  await primary.kill9()
  await ask(replica, 'REPLICAOF', 'NO', 'ONE')
  await ask(replica, 'SET', 'c', '3')
  const args = [...COMMON, '--replicaof', `127.0.0.1 ${replica.port}`]
  const again = await startHoldfast({ directory, args })
  await same(replica, again)
  expect(await number(replica, 'sync_partial_ok')).toBe(1)
  expect(await number(replica, 'sync_full')).toBe(0)
})

test('a chain goes on through the restart of its middle', async () => {
  const top = await start('holdfast')
  const middle = await start('holdfast', '--replicaof', `127.0.0.1 ${top.port}`)
  await linked(middle)
  const bottom = await start('holdfast', '--replicaof', `127.0.0.1 ${middle.port}`)
  await linked(bottom)
  await write(top, 0, 300)
  await same(top, middle)
  expect(await shutDown(middle, 'SAVE')).toBe(0)
  await write(top, 300, 300)
  await middle.start()
  await same(top, middle)
  await linked(bottom)
  const caughtUp = async (): Promise<boolean> => (await digest(bottom)) === (await digest(top))
  await until('the bottom has everything', caughtUp, equal => equal)
  expect(await number(top, 'sync_partial_ok')).toBe(1)
  expect(await number(middle, 'sync_full')).toBe(0)
  expect(await number(middle, 'sync_partial_ok')).toBe(1)
})

test('killed servers know their offsets from the append only file, also after a rewrite', async () => {
  const args = ['--appendonly', 'yes', ...NO_PINGS, '--repl-timeout', '7200']
  const primary = await start('holdfast', ...args)
  const replica = await start('holdfast', ...args, '--replicaof', `127.0.0.1 ${primary.port}`)
  const both = [replica, primary]
  const reaches = (server: ServerProcess, field: string, wanted: number) =>
    expect.poll(() => number(server, field)).toBe(wanted)
  const written = async (server: ServerProcess): Promise<void> => {
    for (const field of ['aof_rewrite_scheduled', 'aof_rewrite_in_progress', 'aof_buffer_length'])
      await reaches(server, field, 0)
  }
  for (const rewrites of [false, true]) {
    await linked(replica)
    await written(replica)
    await write(primary, 0, 100)
    const offset = await number(primary, 'master_repl_offset')
    await reaches(replica, 'slave_repl_offset', offset)
    for (const server of both) {
      if (rewrites) await ask(server, 'BGREWRITEAOF')
      await written(server)
      await server.kill9()
    }
    for (const server of both) {
      await server.start()
      expect(await number(server, 'master_repl_offset')).toBe(offset)
    }
  }
})
