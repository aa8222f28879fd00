/*
 * Replication when something is wrong: processes that die in the middle, replicas that send garbage or
 * never read, and the effects on WAIT, limits and restarts.
 */

import { readFileSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { join } from 'node:path'
import { afterEach, describe, expect, test } from 'vitest'
import { until } from '../../support/appliance.ts'
import { freePorts } from '../../support/free-port.ts'
import { host, type Node } from '../sentinel/sentinel-fixture.ts'
import { Line } from '../server/line.ts'
import {
  counter,
  fill,
  follow,
  info,
  type Kind,
  linked,
  same,
  serversOfEachTest,
  Writing,
} from './replication-fixture.ts'

/** The first of ten ports. */
const base = await freePorts(10)

const servers = serversOfEachTest()
const start = (kind: Kind, port: number, ...options: string[]) => servers().start(kind, port, ...options)
const fakes: Server[] = []

/** A simulated primary: `talk` is called for each connection. */
async function fakePrimary(port: number, talk: (socket: Socket) => void): Promise<void> {
  const server = createServer(socket => {
    socket.on('error', () => {})
    talk(socket)
  })
  fakes.push(server)
  await new Promise<void>(resolve => server.listen(port, host, resolve))
}

async function says(node: Node, pattern: RegExp): Promise<void> {
  await until(
    `the log of ${node.port} says ${pattern}`,
    () => node.output,
    text => pattern.test(text),
  )
}

afterEach(() => {
  for (const server of fakes.splice(0)) server.close()
})

describe('kill -9 in the middle of a full sync', () => {
  test('of the primary: the replica keeps what it had, and takes the new data from the next primary', async () => {
    const primary = await start('holdfast', base)
    await fill(primary, 60_000)
    // A relay that passes only the beginning of a long transfer, so that the kill cannot come too late.
    await fakePrimary(base + 9, socket => {
      const upstream = connect(base, host).on('error', () => {})
      upstream.on('data', chunk => upstream.bytesRead < 300_000 && socket.write(chunk))
      upstream.on('close', () => socket.destroy())
      socket.on('close', () => upstream.destroy()).pipe(upstream)
    })
    const replica = await start('holdfast', base + 1)
    await replica.ask('SET', 'old', 'data')
    await replica.ask('REPLICAOF', host, base + 9)
    await until(
      'the payload comes',
      () => counter(replica, 'master_sync_read_bytes'),
      n => n > 100_000,
    )
    await primary.kill()
    await until(
      'the link is down',
      () => info(replica, 'master_sync_in_progress'),
      state => state === '0',
    )
    expect(await replica.ask('GET', 'old')).toBe('data')
    expect(await replica.ask('DBSIZE')).toBe(1)
    const next = await start('holdfast', base)
    await next.ask('SET', 'new', 'data')
    await linked(replica)
    await same(next, replica)
  })

  test('of a replica: the primary ends the walk and goes on', async () => {
    const primary = await start('holdfast', base)
    await fill(primary, 60_000)
    const replica = await start('redis', base + 1)
    await replica.ask('REPLICAOF', host, primary.port)
    await says(primary, /Snapshot of \d+ keys started/)
    await replica.kill()
    await until(
      'it is gone',
      () => info(primary, 'connected_slaves'),
      n => n === '0',
    )
    await primary.ask('SET', 'more', 'writes')
    const next = await start('redis', base + 1)
    await follow(next, primary)
    await same(primary, next)
  })
})

describe('a replica made by hand', () => {
  test('by SYNC, without capabilities, gets a payload of announced length and the stream', async () => {
    const primary = await start('holdfast', base)
    await primary.ask('SET', 'k', 'v')
    const wire = new Line(base)
    wire.send('SYNC\r\n')
    const [, length] = await wire.sees(/^\n*\$(\d+)\r\nREDIS0010/)
    await primary.ask('SET', 'k', 'next')
    await wire.sees(
      /\*2\r\n\$6\r\nSELECT\r\n\$1\r\n0\r\n\*3\r\n\$3\r\n(?:SET|set)\r\n\$1\r\nk\r\n\$4\r\nnext\r\n/,
    )
    const payload = wire.received.slice(wire.received.indexOf('REDIS0010'))
    expect(payload.slice(Number(length))).toMatch(/^\*(?:1\r\n\$4\r\nPING|2\r\n\$6\r\nSELECT)\r\n/)
    wire.socket.destroy()
    await until(
      'it is gone',
      () => info(primary, 'connected_slaves'),
      n => n === '0',
    )
  })

  test('that never reads is dropped at its limit, and nobody else notices', async () => {
    const options = ['--client-output-buffer-limit', 'replica 4mb 0 0', '--repl-backlog-size', '16kb']
    const primary = await start('holdfast', base, ...options)
    const good = await start('holdfast', base + 1)
    await follow(good, primary)
    const id = await info(primary, 'master_replid')
    const offset = await counter(primary, 'master_repl_offset')
    const wire = new Line(base)
    wire.send(`REPLCONF capa psync2\r\nPSYNC ${id} ${offset + 1}\r\n`)
    await wire.sees(new RegExp(`\\+CONTINUE ${id}\r\n`))
    wire.socket.pause()
    await until(
      'there are two',
      () => info(primary, 'connected_slaves'),
      n => n === '2',
    )
    const big = 'x'.repeat(100_000)
    for (let i = 0; i < 200; i++) {
      await primary.ask('SET', `big:${i % 5}`, big)
      // The good replica has the same limit.
      await primary.ask('WAIT', 1, 0)
    }
    await until(
      'one is gone',
      () => info(primary, 'connected_slaves'),
      n => n === '1',
    )
    await expect.poll(() => primary.output).toMatch(/closed ASAP for overcoming of output buffer limits/)
    await same(primary, good)
    expect(await counter(primary, 'sync_full')).toBe(1)
    wire.socket.destroy()
  })

  test('that sends nonsense after PSYNC disturbs only itself', async () => {
    const primary = await start('holdfast', base)
    const wire = new Line(base)
    wire.send('REPLCONF capa eof capa psync2\r\nPSYNC ? -1\r\n')
    await wire.sees(/\$EOF:/)
    wire.send('REPLCONF ACK nonsense\r\nREPLCONF ACK\r\nGET k\r\nWHAT\r\n')
    wire.send('REPLCONF ACK 99999999999\r\n')
    wire.send('*1\r\n$x\r\n')
    await until(
      'it is gone',
      () => info(primary, 'connected_slaves'),
      n => n === '0',
    )
    expect(await primary.ask('SET', 'k', 'v')).toBe('OK')
  })

  const REFUSALS = [
    ['REPLCONF listening-port x\r\n', '-ERR value is not an integer or out of range\r\n'],
    ['REPLCONF what ever\r\n', '-ERR Unrecognized REPLCONF option: what\r\n'],
    ['REPLCONF what\r\n', '-ERR syntax error\r\n'],
    ['PSYNC ? x\r\n', '-ERR value is not an integer or out of range\r\n'],
    [`PSYNC ${'a'.repeat(40)} 1 FAILOVER\r\n`, "-ERR PSYNC FAILOVER can't be sent to a master.\r\n"],
  ] as const

  test('that sends a wrong request is told what is wrong', async () => {
    await start('holdfast', base)
    for (const [sent, answer] of REFUSALS) {
      const wire = new Line(base)
      wire.send(sent)
      await wire.sees(/\r\n$/)
      expect(wire.received, sent).toBe(answer)
      wire.socket.destroy()
    }
  })
})

describe('WAIT', () => {
  test('blocks until a replica comes, a timeout passes, or somebody unblocks it', async () => {
    const primary = await start('holdfast', base)
    const waiting = new Line(base)
    waiting.send('CLIENT ID\r\n')
    const [, id] = await waiting.sees(/:(\d+)\r\n/)
    waiting.received = ''
    waiting.send('SET k v\r\nWAIT 1 0\r\nPING\r\n')
    await waiting.sees(/^\+OK\r\n$/)
    await until(
      'it is blocked',
      () => counter(primary, 'blocked_clients'),
      n => n === 1,
    )
    const replica = await start('holdfast', base + 1)
    await follow(replica, primary)
    await waiting.sees(/^\+OK\r\n:1\r\n\+PONG\r\n$/)
    waiting.received = ''
    waiting.send('WAIT 5 60\r\nPING\r\n')
    await waiting.sees(/^:1\r\n\+PONG\r\n$/)
    waiting.received = ''
    waiting.send('MULTI\r\nWAIT 5 0\r\nEXEC\r\n')
    await waiting.sees(/^\+OK\r\n\+QUEUED\r\n\*1\r\n:1\r\n$/)
    for (const [how, answer] of [
      ['TIMEOUT', ':1\r\n'],
      ['ERROR', '-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n'],
    ] as const) {
      waiting.received = ''
      waiting.send('WAIT 5 0\r\n')
      await until(
        'it is blocked',
        () => counter(primary, 'blocked_clients'),
        n => n === 1,
      )
      expect(await primary.ask('CLIENT', 'UNBLOCK', id!, how)).toBe(1)
      await waiting.sees(/\r\n$/)
      expect(waiting.received).toBe(answer)
    }
    waiting.received = ''
    waiting.send('WAIT 5 0\r\n')
    await until(
      'it is blocked',
      () => counter(primary, 'blocked_clients'),
      n => n === 1,
    )
    await primary.ask('REPLICAOF', host, base + 9)
    await waiting.sees(/^-UNBLOCKED force unblock/)
    await until(
      'it is closed',
      () => waiting.closed,
      closed => closed,
    )
  })
})

test('min-replicas-to-write refuses writes without good replicas', async () => {
  const primary = await start('holdfast', base, '--min-replicas-to-write', '1')
  expect(await primary.ask('SET', 'k', 'v')).toBe('NOREPLICAS Not enough good replicas to write.')
  const replica = await start('redis', base + 1)
  await follow(replica, primary)
  await until(
    'writes are taken',
    () => primary.ask('SET', 'k', 'v'),
    reply => reply === 'OK',
  )
  expect(await info(primary, 'min_slaves_good_slaves')).toBe('1')
})

test('a password on the way to the primary', async () => {
  const primary = await start('holdfast', base)
  await primary.ask('CONFIG', 'SET', 'requirepass', 'secret')
  const replica = await start('holdfast', base + 1)
  await replica.ask('REPLICAOF', host, base)
  await says(replica, /NOAUTH Authentication required/)
  await replica.ask('CONFIG', 'SET', 'masterauth', 'wrong')
  await says(replica, /Unable to AUTH to MASTER: -WRONGPASS/)
  await replica.ask('CONFIG', 'SET', 'masterauth', 'secret')
  await linked(replica)
  expect(await info(primary, 'connected_slaves')).toBe('1')
})

test('replicaof survives CONFIG REWRITE and a restart, and NO ONE takes it out', async () => {
  const primary = await start('holdfast', base)
  const file = join(servers().directory, 'replica.conf')
  writeFileSync(file, `port ${base + 1}\nsave ""\n`)
  const withFile = await servers().startOn(file, base + 1)
  await follow(withFile, primary)
  expect(await withFile.ask('CONFIG', 'REWRITE')).toBe('OK')
  expect(readFileSync(file, 'utf8')).toContain(`\nreplicaof 127.0.0.1 ${base}\n`)
  await withFile.kill()
  const again = await servers().startOn(file, base + 1)
  await linked(again)
  await again.ask('REPLICAOF', 'NO', 'ONE')
  await again.ask('CONFIG', 'REWRITE')
  expect(readFileSync(file, 'utf8')).not.toMatch(/^replicaof/m)
})

test('with flush-before-load the old data goes first, and the new is complete', async () => {
  const primary = await start('redis', base)
  await fill(primary, 20_000)
  const replica = await start('holdfast', base + 1, '--repl-diskless-load', 'flush-before-load')
  await replica.ask('SET', 'old', 'data')
  const writing = new Writing(primary, 20_000)
  await follow(replica, primary)
  await writing.stop()
  await same(primary, replica)
  await expect.poll(() => replica.output).toMatch(/Flushing old data/)
})

test('several replicas at once share a walk, and one that comes late gets its own', async () => {
  const together = ['--repl-diskless-sync-delay', '3600', '--repl-diskless-sync-max-replicas', '2']
  const primary = await start('holdfast', base, ...together)
  await fill(primary, 20_000)
  const writing = new Writing(primary, 20_000)
  const replicas = [await start('holdfast', base + 1), await start('redis', base + 2)]
  await Promise.all(replicas.map(replica => replica.ask('REPLICAOF', host, base)))
  for (const replica of replicas) await linked(replica)
  expect(await counter(primary, 'total_forks')).toBe(1)
  await primary.ask('CONFIG', 'SET', 'repl-diskless-sync-delay', 0)
  const late = await start('holdfast', base + 3, '--replicaof', `${host} ${base}`)
  await linked(late)
  await writing.stop()
  await same(primary, ...replicas, late)
})
