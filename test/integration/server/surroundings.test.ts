/*
 * The process and its environment: the limit on open files, an init system that waits for a notification, a
 * shell that waits for a daemon, signals.
 */
import { execFile, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { until } from '../../support/appliance.ts'
import { DatagramListener } from '../../support/datagrams.ts'
import { freePort } from '../../support/free-port.ts'
import { node, program } from '../../support/programs.ts'
import { RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast, startSentinel } from '../../support/servers.ts'

const serverMain = program('server')
/** The spelling by which servers, sentinels and tools ask for a place beyond `maxclients`. */
const PEER_PING = 'pING'

let directory: string
beforeAll(() => {
  directory = realpathSync(mkdtempSync(join(tmpdir(), 'holdfast-around-')))
})
afterAll(() => rmSync(directory, { recursive: true }))

/** Opens connections until one is refused with an error; returns them and the error. */
async function fill(
  server: ServerProcess,
  ping = 'PING',
): Promise<{ clients: RawClient[]; refusal: unknown }> {
  const clients: RawClient[] = []
  for (let i = 0; i < 1100; i++) {
    const client = await server.connect()
    const reply = await client.send(ping).catch(error => ({ kind: 'error', text: String(error) }) as const)
    if (reply.kind === 'error') {
      client.close()
      return { clients, refusal: reply.text }
    }
    clients.push(client)
  }
  throw new Error('nobody was turned away')
}

describe('with few descriptors', () => {
  test('maxclients fits, the next client is told, and saves find theirs', async () => {
    // I/O threads would take descriptors too.
    const args = ['--appendonly', 'yes', '--save', '3600 1', '--io-threads', '1']
    const server = await startHoldfast({ openFiles: 80, args })
    // The room depends on the descriptors that the process inherits, and on those that Node opens.
    const reduced = /maximum open files is 80\. maxclients has been reduced to (\d+) to compensate for low/
    await expect.poll(() => server.output).toMatch(reduced)
    const room = Number(reduced.exec(server.output)![1])
    expect(room).toBeGreaterThan(30)
    expect(server.output).toContain(
      `You requested maxclients of 10000 requiring at least ${10_080 - room} max file descriptors.`,
    )
    const { clients, refusal } = await fill(server)
    expect([clients.length, refusal]).toEqual([room, 'ERR max number of clients reached'])
    const ask = async (...words: string[]) => String(plain(await clients[0]!.send(...words)))
    const info = async (name: string) => new RegExp(`^${name}:(.*)\r$`, 'm').exec(await ask('INFO'))?.[1]
    expect(await info('rejected_connections')).toBe('1')
    // More strangers than there are descriptors, and then as many peers as get in. The reserve has about
    // eleven places, of which the server's own files may take some for a moment.
    for (let i = 0; i < 60; i++) clients.push(await server.connect())
    const peers = await fill(server, PEER_PING)
    expect(peers.clients.length).toBeGreaterThanOrEqual(5)
    clients.push(...peers.clients)
    await ask('SET', 'a', 'b')
    for (const [command, running, ok] of [
      ['BGSAVE', 'rdb_bgsave_in_progress', 'rdb_last_bgsave_status'],
      ['BGREWRITEAOF', 'aof_rewrite_in_progress', 'aof_last_bgrewrite_status'],
    ] as const) {
      await ask(command)
      await until(
        command,
        () => info(running),
        value => value === '0',
      )
      expect([command, await info(ok)]).toEqual([command, 'ok'])
    }
    expect(await ask('SET', 'a', 'c')).toBe('OK')
    expect(await ask('CONFIG', 'SET', 'maxclients', `${room + 1}`)).toContain(
      `The operating system is not able to handle the specified number of clients, try with ${room}`,
    )
    expect(await ask('CONFIG', 'SET', 'maxclients', '10')).toBe('OK')
    expect(await ask('CONFIG', 'SET', 'maxclients', `${room}`)).toBe('OK')
    for (const client of clients) client.close()
  })

  test('a crowd does not keep a peer out while a file takes the last free descriptor', async () => {
    const server = await startHoldfast({ openFiles: 80, args: ['--io-threads', '1'] })
    const { clients } = await fill(server)
    const knock = async () => {
      clients.push(await server.connect())
      return plain(await clients.at(-1)!.send(PEER_PING))
    }
    for (let i = 0; i < 60; i++) clients.push(await server.connect())
    expect(await knock()).toBe('PONG')
    expect(plain(await clients[0]!.send('CONFIG', 'SET', 'appendonly', 'yes'))).toBe('OK')
    await expect.poll(() => server.output).toContain('Creating AOF incr file')
    expect(await knock()).toBe('PONG')
    for (const client of clients) client.close()
  })

  test('all of maxclients fit beside the worker thread', async () => {
    const server = await startHoldfast({ openFiles: 1024 })
    const first = await server.connect()
    await first.send('SETRANGE', 'large', '20000000', 'x')
    await first.send('BGSAVE')
    await expect.poll(() => server.output).toContain('saving terminated with success')
    const clients = [first, ...(await fill(server)).clients]
    expect(server.output).toContain(`maxclients has been reduced to ${clients.length} `)
    for (const client of clients) client.close()
  })

  test('a sentinel does the same', async () => {
    const config = 'sentinel monitor m 127.0.0.1 1 1\n'
    const sentinel = await startSentinel({ openFiles: 60, config })
    const { clients, refusal } = await fill(sentinel)
    expect([clients.length, refusal]).toEqual([21, 'ERR max number of clients reached'])
    for (const client of clients) client.close()
  })

  test('with too few to serve anybody it does not start', () => {
    const start = ['-c', 'ulimit -n 32; exec "$0" "$@"', node, serverMain, '--port', '0']
    const { status, stdout } = spawnSync('/bin/sh', start, { encoding: 'utf8', cwd: directory })
    expect(status).toBe(1)
    expect(stdout).toContain(
      "Your current 'ulimit -n' of 32 is not enough for the server to start. Please increase your open file " +
        'limit to at least 10032. Exiting.',
    )
  })
})

describe('supervised', () => {
  test.skipIf(process.platform !== 'linux')(
    'systemd hears of start and end; no signal opens a debugger',
    async () => {
      const path = `@holdfast-${process.pid}`
      const init = new DatagramListener(path)
      const server = await startHoldfast({ args: ['--supervised', 'auto'], env: { NOTIFY_SOCKET: path } })
      const started = 'STATUS=Redis is loading...\nSTATUS=Ready to accept connections\nREADY=1\n'
      expect(
        await until(
          'ready',
          () => init.text(),
          text => text.includes('READY=1'),
        ),
      ).toBe(started)
      process.kill(server.pid, 'SIGUSR1')
      for (const signal of ['SIGHUP', 'SIGALRM']) process.kill(server.pid, signal)
      const client = await server.connect()
      await client.send('CONFIG', 'SET', 'dynamic-hz', 'no')
      await client.send('CONFIG', 'SET', 'maxmemory', '40gb')
      await client.send('SHUTDOWN', 'SAVE').catch(() => {})
      await server.exited()
      expect(init.text().slice(started.length)).toBe('STOPPING=1\nSTATUS=Saving the final RDB snapshot\n')
      init.close()
      expect(server.output).not.toContain('Debugger')
      await expect
        .poll(() => server.output)
        .toContain('The directive dynamic-hz is accepted and has no effect: ')
      await expect
        .poll(() => server.output)
        .toContain('WARNING: maxmemory is 42949672960 bytes, but keys are evicted, or writes refused, from')
    },
  )
})

describe('daemonize', () => {
  test('returns when it serves, and says why it does not; --sentinel makes a sentinel', async () => {
    const port = await freePort()
    const config = join(directory, 'daemon.conf')
    writeFileSync(
      config,
      `daemonize yes\nport ${port}\nbind 127.0.0.1\ndir ${directory}\nlogfile log\npidfile pid\n` +
        'sentinel monitor m 127.0.0.1 1 1\n',
    )
    const start = () => promisify(execFile)(node, [serverMain, config, '--sentinel'], { cwd: directory })
    expect(await start()).toEqual({ stdout: '', stderr: '' })
    const pid = Number(readFileSync(join(directory, 'pid'), 'utf8'))
    try {
      const client = await RawClient.connect({ port })
      expect(plain(await client.send('SENTINEL', 'MASTERS'))).toHaveLength(1)
      await expect(start()).rejects.toMatchObject({
        code: 1,
        stdout: '',
        stderr: `Failed listening on port ${port} (tcp), aborting.\n`,
      })
      expect(Number(readFileSync(join(directory, 'pid'), 'utf8'))).toBe(pid)
      await client.send('SHUTDOWN').catch(() => {})
      client.close()
    } finally {
      try {
        process.kill(pid, 'SIGTERM')
      } catch {}
    }
    await until(
      'its log',
      () => readFileSync(join(directory, 'log'), 'utf8'),
      text => text.includes('bye bye'),
    )
  })
})
