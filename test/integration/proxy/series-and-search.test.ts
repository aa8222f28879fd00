/* The later reads of time series, shapes and temporary indexes at a proxy, before real servers. */
import { expect, test } from 'vitest'
import { fixedSentinel } from '../../support/fixed-sentinel.ts'
import type { RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { startHoldfast, startProxy } from '../../support/servers.ts'

const PATIENCE = { timeout: 20_000 }

async function ask(client: RawClient, line: string, ...more: string[]): Promise<string> {
  return String(plain(await client.send(...line.split(' '), ...more)))
}

test('they work at the URL, and reach a replica', async () => {
  const [primary, replica] = await Promise.all([startHoldfast(), startHoldfast()])
  const proxy = await startProxy([await fixedSentinel(primary.port)])
  const [writer, reader, copy] = await Promise.all([proxy.connect(), proxy.connect(), replica.connect()])
  await ask(writer, 'CONFIG SET repl-diskless-sync-delay 0')
  await ask(copy, `REPLICAOF 127.0.0.1 ${primary.port}`)

  await ask(writer, 'TS.ADD s 1 10 LABELS room hall')
  const read = ask(reader, 'TS.READ s $ BLOCK 0 1')
  await expect.poll(() => ask(writer, 'INFO clients'), PATIENCE).toContain('blocked_clients:1')
  await ask(writer, 'TS.ADD s 2 20')
  expect(await read).toBe('2,20')
  expect(await ask(writer, 'TS.NREVRANGE 2 s s - + AGGREGATION min max 10')).toBe('0,10,20')
  expect(await ask(writer, 'TS.QUERYLABELS VALUES room')).toBe('hall')

  await ask(writer, 'FT.CREATE zones PREFIX 1 zone: SCHEMA area GEOSHAPE')
  await ask(writer, 'HSET zone:1 area', 'POLYGON((0 0, 4 0, 0 4))')
  const search = ['@area:[CONTAINS $p]', 'PARAMS', '2', 'p', 'POINT(1 1)', 'DIALECT', '2', 'NOCONTENT']
  await expect.poll(() => ask(copy, 'FT.SEARCH zones', ...search), PATIENCE).toBe('1,zone:1')

  await ask(writer, 'FT.CREATE brief PREFIX 1 zone: TEMPORARY 0 SCHEMA t TAG')
  await expect.poll(() => ask(copy, 'KEYS *'), PATIENCE).toBe('s')
  expect(await ask(writer, 'FT._LIST')).toBe('zones')
})
