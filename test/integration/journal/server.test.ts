/* The journal of a lone server. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { JournalEntry } from '../../../shared/journal/entry.ts'
import { freePort } from '../../support/free-port.ts'
import { type ServerProcess, startHoldfast, startSentinel } from '../../support/servers.ts'
import { startReceiver } from '../../support/webhook.ts'
import { ask, at, holdfast, mistake } from '../cli/tool.ts'

async function entriesOf(server: ServerProcess, ...kinds: string[]) {
  const entries: JournalEntry[] = JSON.parse(String(await ask(server, 'DEPLOYMENT EVENTS'))).entries
  return entries.filter(({ kind }) => kinds.includes(kind))
}

test('a bare server has none, and no client can give it a webhook', async () => {
  const server = await startHoldfast()
  await ask(server, 'FLUSHALL')
  expect(await mistake('events', at(server))).toContain("start it with 'journal yes'")
  await expect(ask(server, 'CONFIG SET journal-webhook http://127.0.0.1:1')).rejects.toThrow('immutable')
  expect(readdirSync(server.directory)).not.toContain('journal.events')
})

test('names who has changed what, as text and without secrets', async () => {
  const server = await startHoldfast({ config: 'journal yes\n' })
  const user = 'a\x1b[2J"'
  await ask(
    server,
    ['ACL', 'SETUSER', user, 'on', '>s3cret', '~*', '+@all', '-@admin'],
    'CONFIG SET masterauth s3cret maxmemory 1gb',
    'CONFIG SET maxmemory 1gb',
    ['AUTH', user, 's3cret'],
    'CLIENT SETNAME $(shop)',
    'MSET a 1 b 2',
    'MULTI',
    ['EVAL', 'redis.call("flushall")', '0'],
    'EXEC',
  )
  await expect(ask(server, 'CONFIG SET maxmemory s3cret')).rejects.toThrow()
  await expect(ask(server, ['AUTH', user, 's3cret'], 'DEPLOYMENT EVENTS')).rejects.toThrow('NOPERM')
  expect(await entriesOf(server, 'user', 'setting', 'flush')).toMatchObject([
    { text: expect.stringContaining('was created with the rules "on ~*') },
    { text: expect.stringMatching(/^masterauth was changed on /) },
    { text: expect.stringContaining('from "0" to "1073741824"'), by: { user: 'default' } },
    {
      text: 'FLUSHALL deleted 2 keys. There are no backups to undo it.',
      by: { user: 'a\\x1b[2J"', name: '$(shop)' },
    },
  ])
  const { out } = await holdfast('events', at(server))
  for (const text of [out, server.output]) {
    expect(text).toContain('(client "$(shop)")')
    expect(text).not.toMatch(/s3cret|[0-9a-f]{64}/)
    expect(text).not.toContain('\x1b')
  }
})

test('a hanging webhook gets its events after a restart, even on a damaged file', async () => {
  using receiver = await startReceiver()
  receiver.status = () => null
  const server = await startHoldfast({ config: `journal-webhook ${receiver.url}\nappendonly yes\n` })
  await ask(server, 'ACL SETUSER first', 'FLUSHALL', 'FLUSHDB', 'ACL SETUSER last')
  const ids = (await entriesOf(server, 'user', 'flush')).map(({ id }) => id)
  await expect.poll(() => receiver.tried).not.toEqual([])
  process.kill(server.pid, 'SIGTERM')
  await server.exited()
  const path = join(server.directory, 'journal.events')
  writeFileSync(path, `${readFileSync(path, 'utf8').replaceAll('first', 'fir5t')}\n0123 {"id`)
  receiver.status = () => 200
  await server.start()
  await expect.poll(() => receiver.taken.map(({ id }) => id)).toEqual(expect.arrayContaining(ids.slice(1)))
  expect((await entriesOf(server, 'user', 'flush')).map(({ id }) => id)).toEqual(ids.slice(1))
  expect(server.output).toContain('damaged')
  expect(server.output).not.toContain('s3cret')
})

test('a sentinel hides its passwords, and names the client of the HTTP API', {
  tags: 'long',
}, async () => {
  const primary = await startHoldfast()
  const port = await freePort()
  const config = `journal yes\ncontrol-port ${port}\ncontrol-token t0ken\ncontrol-anonymous-reads yes\n`
  const replica = await startHoldfast({ config: `replicaof 127.0.0.1 ${primary.port}\n` })
  await expect.poll(async () => String(await ask(replica, 'INFO'))).toContain('master_link_status:up')
  const sentinel = await startSentinel({
    config: `${config}sentinel monitor m 127.0.0.1 ${primary.port} 1\n`,
  })
  const api = `http://127.0.0.1:${port}/api/v1`
  const headers = { authorization: 'Bearer t0ken', 'content-type': 'application/json' }
  const read = async (init = {}) => (await fetch(`${api}/journal`, init)).text()
  const failOver = () => fetch(`${api}/actions/failover`, { method: 'POST', headers, body: '{"master":"m"}' })
  await expect.poll(async () => (await failOver()).status, { interval: 2500 }).toBe(202)
  // Its servers have no journal, so the sentinel tells the failover.
  await expect.poll(read, { interval: 250 }).toContain(`${at(replica)} has become the primary`)
  await ask(sentinel, 'SENTINEL SET m parallel-syncs 2 auth-pass s3cret')
  expect(await read({ headers })).toMatch(/"127.0.0.1:\d+","name":"HTTP API".*2 auth-pass \(hidden\) was/)
  expect(await read()).not.toMatch(/HTTP API|auth-pass/)
})
