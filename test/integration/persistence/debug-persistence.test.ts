/*
 * DEBUG commands that other projects' tests use: delays of saves and loads, DEBUG LOADAOF, RELOAD and
 * AOF-FLUSH-SLEEP.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { until } from '../../support/appliance.ts'
import { ServerProcess, startHoldfast } from '../../support/servers.ts'
import { ask, digest, info, saved } from './saving-fixture.ts'

const KEYS = 1000
let server: ServerProcess

beforeAll(async () => {
  server = await startHoldfast({ args: ['--appendonly', 'yes', '--loglevel', 'verbose'] })
  const client = await server.connect()
  await client.pipeline(Array.from({ length: KEYS }, (_, n) => ['SET', `key ${n}`, 'v'.repeat(50)]))
  await client.pipeline([
    ['RPUSH', 'list', 1, 2, 3],
    ['EXPIRE', 'list', 1000],
    ['SELECT', 3],
    ['HSET', 'h', 'f', 'v'],
  ])
  client.close()
})

/** How long it takes, ms. */
async function timed(act: () => Promise<unknown>): Promise<number> {
  const before = performance.now()
  await act()
  return performance.now() - before
}

describe('rdb-key-save-delay', () => {
  test('stretches a background save, and nobody waits', async () => {
    await ask(server, 'CONFIG', 'SET', 'rdb-key-save-delay', 1_000_000)
    await ask(server, 'BGSAVE')
    // A save keeps the settings of its start, like a child process.
    await ask(server, 'CONFIG', 'SET', 'rdb-key-save-delay', 0)
    await until(
      'the save is under way',
      () => info(server, 'current_save_keys_processed'),
      keys => Number(keys) > 0,
    )
    expect(await info(server, 'rdb_bgsave_in_progress')).toBe('1')
    expect(await ask(server, 'SET', 'meanwhile', 1)).toBe('+OK')
    await ask(server, 'BGSAVE', 'CANCEL')

    await ask(server, 'CONFIG', 'SET', 'rdb-key-save-delay', 400)
    const before = performance.now()
    await ask(server, 'BGSAVE')
    await saved(server)
    expect(performance.now() - before).toBeGreaterThan(KEYS * 0.4)
    expect(await info(server, 'rdb_last_bgsave_status')).toBe('ok')
  })

  test('stops the server in SAVE, and costs nothing when it is a rare microsecond', async () => {
    await ask(server, 'CONFIG', 'SET', 'rdb-key-save-delay', 200)
    expect(await timed(() => ask(server, 'SAVE'))).toBeGreaterThan(KEYS * 0.2)
    await ask(server, 'CONFIG', 'SET', 'rdb-key-save-delay', -100)
    expect(await ask(server, 'SAVE')).toBe('+OK')
    await ask(server, 'CONFIG', 'SET', 'rdb-key-save-delay', 0)
  })
})

describe('DEBUG', () => {
  test('LOADAOF loads what is logged by now, and goes on', async () => {
    await ask(server, 'CONFIG', 'SET', 'aof-timestamp-enabled', 'yes')
    await ask(server, 'INCR', 'counter')
    const before = await digest(server)
    expect(await ask(server, 'DEBUG', 'LOADAOF')).toBe('+OK')
    expect(await digest(server)).toBe(before)
    const client = await server.connect()
    const replies = await client.pipeline([
      ['INCR', 'counter'],
      ['DEBUG', 'LOADAOF'],
      ['INCR', 'counter'],
    ])
    client.close()
    expect(replies.at(-1)).toMatchObject({ kind: 'integer', text: '3' })
    const after = await digest(server)
    expect(await ask(server, 'DEBUG', 'LOADAOF')).toBe('+OK')
    expect(await digest(server)).toBe(after)
    await expect.poll(() => server.output).toContain('Append Only File loaded by DEBUG LOADAOF')
    expect(await info(server, 'rdb_changes_since_last_save')).toBe('0')
    expect(await ask(server, 'MULTI')).toBe('+OK')
  })

  test('LOADAOF while it is off loads what is left of it, as soon as that is whole', async () => {
    const client = await server.connect()
    const loads = async (text: string, ...before: string[][]): Promise<void> => {
      const replies = await client.pipeline([...before, ['DEBUG', 'LOADAOF'], ['GET', 'counter']])
      expect(replies.slice(-2)).toMatchObject([{ text: 'OK' }, { text }])
    }
    await loads('late', ['SET', 'counter', 'late'], ['CONFIG', 'SET', 'appendonly', 'no'])
    await loads('late', ['SET', 'counter', 'unwritten'])
    const library = "#!lua name=lib\nredis.register_function('f', function() return 'f' end)"
    const written = ['SET', 'counter', 'rewritten']
    await loads('rewritten', written, ['FUNCTION', 'LOAD', library], ['BGREWRITEAOF'])
    await loads('rewritten', ['FUNCTION', 'FLUSH'])
    expect(await ask(server, 'FCALL', 'f', 0)).toBe('"f"')
    const rewrites = await info(server, 'aof_rewrites')
    const [, persistence] = await client.pipeline([
      ['CONFIG', 'SET', 'appendonly', 'yes'],
      ['INFO', 'persistence'],
    ])
    client.close()
    expect(persistence).toMatchObject({ text: expect.stringContaining('aof_rewrite_in_progress:1') })
    await until(
      'the new base',
      async () => [await info(server, 'aof_rewrites'), await info(server, 'aof_rewrite_in_progress')],
      ([count, now]) => count !== rewrites && now === '0',
    )
  })

  test('RELOAD with each option, and of a damaged file, which changes nothing', async () => {
    await ask(server, 'SAVE')
    await ask(server, 'SET', 'unsaved', 1)
    const before = await digest(server)
    expect(await ask(server, 'DEBUG', 'RELOAD', 'NOSAVE', 'NOFLUSH', 'MERGE')).toBe('+OK')
    expect(await digest(server)).toBe(before)
    expect(await ask(server, 'DEBUG', 'RELOAD', 'NOSAVE')).toBe('+OK')
    expect(await ask(server, 'EXISTS', 'unsaved')).toBe(':0')
    expect(await ask(server, 'DEBUG', 'RELOAD')).toBe('+OK')
    const saved = await digest(server)
    writeFileSync(join(server.directory, 'dump.rdb'), 'REDIS0010\xfe\0\0\x01k\x20ab', 'latin1')
    const refusal = '-ERR Error trying to load the RDB dump, check server logs'
    expect(await ask(server, 'DEBUG', 'RELOAD', 'NOSAVE')).toBe(refusal)
    await expect
      .poll(() => server.output)
      .toContain('Short read or OOM loading DB. Unrecoverable error, aborting now.')
    expect(await digest(server)).toBe(saved)
    expect(await ask(server, 'DEBUG', 'RELOAD', 'NOTHING')).toMatch(/^-ERR DEBUG RELOAD only supports/)
  })

  test('AOF-FLUSH-SLEEP stops the server before it writes', async () => {
    expect(await ask(server, 'DEBUG', 'AOF-FLUSH-SLEEP', 100_000)).toBe('+OK')
    expect(await timed(() => ask(server, 'SET', 'key 1', 1))).toBeGreaterThan(95)
    await ask(server, 'DEBUG', 'AOF-FLUSH-SLEEP', 0)
  })
})

test('key-load-delay: the load takes its time, is seen, and ends when the delay is taken back', async () => {
  await ask(server, 'BGREWRITEAOF')
  await until(
    'the rewrite ends',
    () => info(server, 'aof_rewrite_in_progress'),
    now => now === '0',
  )
  const whole = await digest(server)
  await server.kill9()
  const args = ['--appendonly', 'yes', '--key-load-delay', '20000']
  const slow = new ServerProcess('holdfast', false, server.port, { directory: server.directory, args })
  const ready = slow.start()
  const load = async (): Promise<number> =>
    Number((await info(slow, 'loading_loaded_bytes').catch(() => '0')) ?? 0)
  await until('it loads', load, bytes => bytes > 0)
  const first = await load()
  await until('it loads more', load, bytes => bytes > first)
  expect(await ask(slow, 'GET', 'key 1')).toMatch(/^-LOADING/)
  expect(await ask(slow, 'CONFIG', 'SET', 'key-load-delay', 0)).toBe('+OK')
  await ready
  expect(await digest(slow)).toBe(whole)
  await slow.stop()
})
