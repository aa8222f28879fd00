/* The journal of whole deployments. */
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import type * as Library from '../../../cli/library/api.d.ts'
import type { JournalEntry } from '../../../shared/journal/entry.ts'
import { startReceiver } from '../../support/webhook.ts'
import { at, directory, holdfast } from '../cli/tool.ts'

const { startAppliance }: typeof Library = await import(
  join(import.meta.dirname, '../../../dist/library/index.js')
)

function connect(url: string): Redis {
  const client = new Redis(url, { connectionName: 'shop' }).on('error', () => {})
  onTestFinished(() => client.disconnect())
  return client
}

async function entriesAt(client: Redis, kind: string, command = 'DEPLOYMENT', ...name: string[]) {
  const entries: JournalEntry[] = JSON.parse(String(await client.call(command, 'EVENTS', ...name))).entries
  return entries.filter(each => each.kind === kind)
}

const untilArchived = (client: Redis) =>
  expect.poll(() => client.info('everything')).toMatch(/backup_restorable\w*:[1-9]/)

async function undoAll(target: string): Promise<void> {
  const { out } = await holdfast('events', target, '--kind', 'flush')
  // The flush reaches the store a moment later.
  for (const [, command] of out.matchAll(/undo: holdfast (.*)/g))
    await expect.poll(() => holdfast(...command!.split(' ')), { interval: 1000 }).toMatchObject({ code: 0 })
}

function options(webhook: string) {
  const backups = mkdtempSync(join(directory, 'backups-'))
  const config = { 'journal-webhook': webhook, 'backup-to': backups, 'shared-config': true, 'warm-up': false }
  return { config, quorumWrites: 'receipt', timeoutMs: 240_000 } as const
}

test("a flush's entry outlives its primary and undoes it; sentinels tell of an outage", async () => {
  using receiver = await startReceiver()
  await using appliance = await startAppliance(options(receiver.url))
  const client = connect(appliance.url)
  await connect((await appliance.replicas())[0]!.url).config('SET', 'maxmemory', '1gb')
  await client.mset('a', 1, 'b', 2)
  await untilArchived(client)
  const old = await appliance.primary()
  await client.flushall()
  await appliance.kill(old)
  await client.set('later', 3)
  await undoAll(at(appliance.proxy))
  expect(await client.mget('a', 'b', 'later')).toEqual(['1', '2', '3'])
  const sentinel = connect(appliance.sentinels[0]!.url)
  const known = (kind: string) => entriesAt(sentinel, kind, 'SENTINEL', appliance.name)
  await expect.poll(() => known('restore')).toHaveLength(2)
  for (const server of appliance.servers) await server.kill()
  const address = `127.0.0.1:${client.stream.localPort}`
  expect(await known('flush')).toMatchObject([{ by: { name: 'shop', address } }])
  expect(await known('setting')).toMatchObject([{ by: { name: 'shop' } }])
  expect((await known('failover')).map(({ text }) => text).join()).toContain(`in place of ${at(old)}`)
  const told = () => receiver.taken.filter(({ condition }) => condition?.address !== at(old))
  await expect
    .poll(() => told().map(({ kind, condition }) => condition?.code ?? kind))
    .toEqual(expect.arrayContaining(['flush', 'failover', 'primary-down']))
  expect((await holdfast('events', at(appliance.sentinels[0]!))).out).toContain('The primary is down')
})

test('every node of a cluster knows the flush of each shard, and their commands undo them', {
  tags: 'release',
}, async () => {
  using receiver = await startReceiver()
  await using cluster = await startAppliance({
    ...options(receiver.url),
    quorumWrites: 'no',
    shards: 3,
    replicas: 0,
  })
  const keys = ['b', 'c', 'a']
  const clients = keys.map(key => connect(cluster.shardOf(key).servers[0]!.url))
  for (const [i, client] of clients.entries()) await client.set(keys[i]!, i)
  for (const client of clients) await untilArchived(client)
  for (const client of clients) await client.flushall()
  for (const client of clients) await expect.poll(() => entriesAt(client, 'flush')).toHaveLength(3)
  await undoAll(at(cluster.servers[0]!))
  expect(await Promise.all(clients.map((client, i) => client.get(keys[i]!)))).toEqual(['0', '1', '2'])
  await cluster.servers[2]!.kill()
  await expect.poll(() => receiver.taken.map(({ condition }) => condition?.code)).toContain('primary-down')
})
