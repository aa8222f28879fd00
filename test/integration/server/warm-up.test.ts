// A server shows no trace of its warm-up.
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast } from '../../support/servers.ts'

const watching = ['--slowlog-log-slower-than', '0', '--appendonly', 'yes', '--loglevel', 'debug']
const start = (warm: 'yes' | 'no') => startHoldfast({ args: [...watching, '--warm-up', warm] })

let servers: ServerProcess[]
let clients: RawClient[]
beforeAll(async () => {
  servers = await Promise.all([start('yes'), start('no')])
  clients = await Promise.all(servers.map(server => server.connect()))
})
afterAll(() => clients.map(client => client.close()))

/** Returns what both have. */
async function same(read: (text: string) => unknown, ...words: string[]): Promise<unknown> {
  const [warm, cold] = await Promise.all(clients.map(async client => plain(await client.send(...words))))
  expect(read(JSON.stringify(warm))).toEqual(read(JSON.stringify(cold)))
  return read(JSON.stringify(warm))
}

test('in statistics, logs, names and memory', async () => {
  await expect.poll(() => servers[0]!.output).toContain('The warm-up is complete')
  const memory = (text: string) => /used_memory:\d+/.exec(text)?.[0]
  expect(await same(memory, 'INFO', 'memory')).toMatch(/^used_memory:[1-9]/)
  const commands = (text: string) => text.match(/cmdstat_[a-z|]+/g)?.sort()
  expect(await same(commands, 'INFO', 'commandstats')).toEqual(['cmdstat_info', 'cmdstat_ping'])
  // The request that checks whether the server is ready may have come too early.
  const errors = (text: string) => text.match(/errorstat_(?!LOADING)\w+/g)
  await Promise.all(clients.map(client => client.send('AUTH', 'nobody', 'x')))
  expect(await same(errors, 'INFO', 'errorstats')).toEqual(['errorstat_WRONGPASS'])
  expect(await same(text => JSON.parse(text), 'INFO', 'keyspace')).toBe('# Keyspace\r\n')
  const logged = (text: string) => [...new Set(text.match(/\["[A-Z]+"/g))].sort()
  expect(await same(logged, 'SLOWLOG', 'GET', '1000')).toEqual(expect.arrayContaining(['["INFO"']))
  expect(await same(text => text, 'DBSIZE')).toBe('0')
  expect(await same(text => text, 'LATENCY', 'LATEST')).toBe('[]')
})

test('the directive is answered and kept', async () => {
  const [warm, cold] = clients as [RawClient, RawClient]
  expect(plain(await warm.send('CONFIG', 'GET', 'warm-up'))).toEqual(['warm-up', 'yes'])
  expect(plain(await cold.send('CONFIG', 'GET', 'warm-up'))).toEqual(['warm-up', 'no'])
  expect(String(plain(await cold.send('CONFIG', 'SET', 'warm-up', 'yes')))).toContain(
    "can't set immutable config",
  )
})
