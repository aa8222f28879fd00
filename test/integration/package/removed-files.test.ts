/* An upgrade by npm removes the files of the release that still runs. */
import { cpSync, globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { program } from '../../support/programs.ts'
import { spawnBare } from '../../support/server-process.ts'

/** Starts a program from a copy of dist/, and removes its code. */
async function withoutFiles(name: 'server' | 'sentinel', args: (copy: string) => string[]) {
  const copy = mkdtempSync(join(tmpdir(), 'holdfast-removed-'))
  const filter = (path: string) => basename(path) !== 'node_modules' && !path.endsWith('.map')
  cpSync(join(program('server', 'bundle'), '../..'), copy, { recursive: true, filter })
  const [port, control] = [await freePort(), await freePort()]
  const addresses = ['--port', `${port}`, '--bind', '127.0.0.1', '--control-port', `${control}`]
  const server = spawnBare([...args(copy), ...addresses], { program: join(copy, name, 'main.js') })
  const client = new Redis(port, '127.0.0.1', { protocol: 2, lazyConnect: true, retryStrategy: () => null })
  onTestFinished(async () => {
    client.disconnect()
    await server.kill9()
    await server.stop()
    rmSync(copy, { recursive: true, force: true })
  })
  const status = (path: string) =>
    fetch(`http://127.0.0.1:${control}${path}`).then(reply => reply.status, String)
  await expect.poll(() => status('/healthz')).toBe(200)
  if (name === 'server') await server.ready()
  for (const each of [name, 'shared']) rmSync(join(copy, each), { recursive: true })
  return { client, copy, status }
}

test('a sentinel whose files are gone serves its HTTP API', async () => {
  const { status } = await withoutFiles('sentinel', copy => {
    writeFileSync(join(copy, 'sentinel.conf'), '')
    return [join(copy, 'sentinel.conf')]
  })
  expect(await status('/api/v1/config')).toBe(200)
})

test('a replica whose files are gone serves its HTTP API, and starts the thread for backups', async () => {
  const nobody = `${await freePort()}`
  const { client, copy, status } = await withoutFiles('server', copy => [
    '--backup-to',
    join(copy, 'store'),
    '--replicaof',
    '127.0.0.1',
    nobody,
  ])
  expect(await status('/api/v1/config')).toBe(200)
  await client.replicaof('NO', 'ONE')
  await client.set('k', 'v')
  await expect.poll(() => globSync('store/**/snapshot*/*', { cwd: copy })).not.toEqual([])
})

test('a server whose files are gone runs the commands whose code it has not loaded yet', async () => {
  const { client } = await withoutFiles('server', () => [
    '--save',
    '',
    '--warm-up',
    'no',
    '--enable-debug-command',
    'yes',
  ])
  expect(await client.eval('return 7', 0)).toBe(7)
  expect(await client.call('DEBUG', 'SLEEP', 0)).toBe('OK')
  expect(await client.call('COMMAND', 'DOCS', 'GET')).toEqual(['get', expect.arrayContaining(['O(1)'])])
  expect(await client.call('TS.QUERYINDEX', 'a=b')).toEqual([])
  await expect(client.call('PROXY', 'ATTACH', '')).rejects.toThrow('syntax')
  await client.call('JSON.SET', 'j', '$', '["ab","c"]')
  expect(await client.call('JSON.GET', 'j', '$[?(@ =~ "a.")]')).toBe('["ab"]')
  await client.call('ARSET', 'a', 0, 'c', 'ab')
  expect(await client.call('ARGREP', 'a', '-', '+', 'RE', 'a.')).toEqual([1])
  await expect(client.call('ARGREP', 'a', '-', '+', 'RE', '(')).rejects.toThrow(/^ERR invalid regular/)
  await client.call('FT.CREATE', 'i', 'SCHEMA', 't', 'TEXT')
  await client.hset('h', 't', 'kettles')
  expect(await client.call('FT.SEARCH', 'i', 'kettle', 'NOCONTENT')).toEqual([1, 'h'])
})
