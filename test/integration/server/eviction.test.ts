// Eviction needs no request: it begins when the limit, the policy, the role or the data call for it.
import { expect, test } from 'vitest'
import type { RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast } from '../../support/servers.ts'

const KEYS = 1000

async function start(...args: string[]): Promise<{ server: ServerProcess; client: RawClient }> {
  const server = await startHoldfast({ args: ['--notify-keyspace-events', 'Ee', ...args] })
  return { server, client: await server.connect() }
}

/** Stores more keys than one request evicts. */
const fill = (client: RawClient) => client.pipeline(Array.from({ length: KEYS }, (_, i) => ['SET', i, 'v']))

async function subscribe(server: ServerProcess): Promise<RawClient> {
  const listener = await server.connect()
  await listener.send('SUBSCRIBE', '__keyevent@0__:evicted')
  return listener
}

/** Waits, without a request, until every key was reported. */
async function allEvicted(listener: RawClient): Promise<void> {
  const keys = new Set()
  for (let i = 0; i < KEYS; i++) keys.add((plain(await listener.next()) as string[])[2])
  expect(keys.size).toBe(KEYS)
}

test('after a change of the limit or the policy, and at the end of a pause', async () => {
  const { server, client } = await start('--enable-debug-command', 'yes')
  const listener = await subscribe(server)
  const LRU = ['CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru']
  const LIMIT = ['CONFIG', 'SET', 'maxmemory', 1]
  const after = async (...requests: (string | number)[][]) => {
    await client.send('CONFIG', 'SET', 'maxmemory', 0, 'maxmemory-policy', 'noeviction')
    await fill(client)
    await client.pipeline(requests)
    await allEvicted(listener)
  }
  await after(LRU, ['CLIENT', 'PAUSE', 50, 'WRITE'], LIMIT)
  // These two do not wait for a tick.
  await client.send('DEBUG', 'PAUSE-CRON', 1)
  await after(LRU, LIMIT)
  await after(LIMIT, LRU)
})

test('on a replica that is promoted, and on one that keeps its own limit', async () => {
  const limited = ['--maxmemory', '1', '--maxmemory-policy', 'allkeys-lru', '--enable-debug-command', 'yes']
  const primary = await start('--repl-diskless-sync-delay', '0')
  const { server, client } = await start(...limited, '--replicaof', '127.0.0.1', String(primary.server.port))
  const listener = await subscribe(server)
  const replicated = async () => {
    await fill(primary.client)
    expect(plain(await primary.client.send('WAIT', 1, 0))).toBe(1)
  }
  await replicated()

  await client.send('CONFIG', 'SET', 'replica-ignore-maxmemory', 'no')
  await allEvicted(listener)
  // Without ticks, only the commands of the primary can cause the eviction.
  await client.send('DEBUG', 'PAUSE-CRON', 1)
  await replicated()
  await allEvicted(listener)

  await client.pipeline([
    ['DEBUG', 'PAUSE-CRON', 0],
    ['CONFIG', 'SET', 'replica-ignore-maxmemory', 'yes'],
  ])
  await replicated()
  expect(plain(await client.send('DBSIZE'))).toBe(KEYS)
  await client.send('REPLICAOF', 'NO', 'ONE')
  await allEvicted(listener)
})

test('the backlog is not the memory of replicas', async () => {
  const { server, client } = await start('--repl-backlog-size', '16kb')
  const replica = await server.connect()
  replica.collect()
  replica.write('SYNC\r\n')
  const memory = async () => plain(await client.send('INFO', 'memory', 'replication'))
  await expect.poll(memory).toContain('connected_slaves:1')
  await fill(client)
  await client.send('CLIENT', 'KILL', 'TYPE', 'replica')
  await expect.poll(memory).toContain('mem_clients_slaves:0\r\n')
})

test('after a load', async () => {
  const { server, client } = await start('--enable-debug-command', 'yes')
  const listener = await subscribe(server)
  await client.send('DEBUG', 'POPULATE', KEYS, 'key', 2000)
  await client.pipeline([['SAVE'], ['FLUSHALL']])
  await client.send('CONFIG', 'SET', 'maxmemory', '1mb', 'maxmemory-policy', 'allkeys-lru')
  await client.send('DEBUG', 'RELOAD', 'NOSAVE')
  for (let i = 0; i < KEYS / 2; i++) await listener.next()
  expect(plain(await client.send('INFO', 'persistence'))).toContain(`rdb_last_load_keys_loaded:${KEYS}`)
})
