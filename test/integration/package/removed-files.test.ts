/* An upgrade by npm removes the files of the release that still runs. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { program } from '../../support/programs.ts'
import { ServerProcess } from '../server/server-process.ts'

test('a server whose files are gone runs the commands whose code it has not loaded yet', async () => {
  const copy = mkdtempSync(join(tmpdir(), 'holdfast-removed-'))
  const filter = (path: string) => basename(path) !== 'node_modules' && !path.endsWith('.map')
  cpSync(join(program('server', 'bundle'), '../..'), copy, { recursive: true, filter })
  const port = await freePort()
  const args = ['--port', `${port}`, '--bind', '127.0.0.1', '--save', '', '--warm-up', 'no']
  const main = join(copy, 'server/main.js')
  const server = new ServerProcess([...args, '--enable-debug-command', 'yes'], '', {}, main)
  const client = new Redis(port, '127.0.0.1', { protocol: 2, lazyConnect: true, retryStrategy: () => null })
  onTestFinished(async () => {
    client.disconnect()
    await server.stop()
    rmSync(copy, { recursive: true, force: true })
  })
  await server.ready()
  for (const name of ['server', 'shared']) rmSync(join(copy, name), { recursive: true })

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
