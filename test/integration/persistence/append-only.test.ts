/*
 * The append only file with real processes and a real disk: kills, restarts, rewrites under load, damaged
 * files, replicas.
 */

import {
  appendFileSync,
  mkdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import type { RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast, startRedis } from '../../support/servers.ts'
import { NO_PINGS } from '../replication/replication-fixture.ts'
import { ask, directory, directoryOfEachTest, fill, ON, part, parts, until } from './append-only-fixture.ts'
import { digest, info, shutDown } from './saving-fixture.ts'

directoryOfEachTest()

/** Clients that count up, each in its own key, until they are stopped or lose the server. */
class Counting {
  readonly confirmed: number[]
  private readonly clients: RawClient[] = []
  private readonly work: Promise<void>[] = []
  private stopped = false

  constructor(count: number) {
    this.confirmed = Array.from({ length: count }, () => 0)
  }

  async start(server: ServerProcess): Promise<this> {
    for (const i of this.confirmed.keys()) {
      const client = await server.connect()
      this.clients.push(client)
      this.stopped = false
      this.work.push(this.count(client, i))
    }
    return this
  }

  private async count(client: RawClient, i: number): Promise<void> {
    for (let n = this.confirmed[i]!; !this.stopped;) {
      const requests = Array.from({ length: 1 + (i % 4) }, () => ['SET', `counter ${i}`, ++n])
      const replies = await client.pipeline(requests).catch(() => null)
      if (replies === null) return
      for (const reply of replies) expect(plain(reply)).toBe('OK')
      this.confirmed[i] = n
    }
  }

  get total(): number {
    return this.confirmed.reduce((a, b) => a + b)
  }

  async stop(): Promise<void> {
    this.stopped = true
    await Promise.all(this.work.splice(0))
    for (const client of this.clients.splice(0)) client.close()
  }
}

describe('kills and restarts', () => {
  test('kill -9 under load, and again, loses nothing that was acknowledged', async () => {
    const server = await startHoldfast({ directory, args: ON })
    const counting = new Counting(50)
    const keys = counting.confirmed.map((_, i) => `counter ${i}`)
    const policies = ['everysec', 'no', 'always', 'everysec', 'no']
    for (const [round, policy] of policies.entries()) {
      const before = counting.total
      await ask(server, 'CONFIG', 'SET', 'appendfsync', policy)
      const load = await counting.start(server)
      while (counting.total < before + 2000) await sleep(5)
      // Kills the server during a rewrite, at a different point each time.
      if (round > 2) await ask(server, 'BGREWRITEAOF')
      await sleep(round)
      await server.kill9()
      await load.stop()
      await server.start()
      const found = ((await ask(server, 'MGET', ...keys)) as string[]).map(Number)
      const lost = counting.confirmed.map((n, i) => n - found[i]!).filter(n => n > 0)
      expect([round, policy, lost]).toEqual([round, policy, []])
      counting.confirmed.splice(0, found.length, ...found)
    }
  })

  test('everysec: after SHUTDOWN, and after a kill, everything that was written is there', async () => {
    const server = await startHoldfast({ directory, args: ON })
    await fill(server)
    const first = await digest(server)
    const client = await server.connect()
    client.write('SHUTDOWN\r\n')
    await server.exited()
    await server.start()
    expect(await digest(server)).toBe(first)
    expect(await info(server, 'aof_enabled')).toBe('1')
    await ask(server, 'SET', 'more', 1)
    const second = await digest(server)
    await until(server, 'aof_buffer_length', '0')
    await server.kill9()
    await server.start()
    expect(await digest(server)).toBe(second)
  })

  test('switched on in the configuration it begins with the data that was saved', async () => {
    let server = await startHoldfast({ directory })
    await fill(server)
    const before = await digest(server)
    expect(await ask(server, 'SAVE')).toBe('OK')
    await server.stop()
    // Twice: the second time, the data comes from the append only file.
    for (const name of ['dump.rdb', 'appendonly.aof.1.base.rdb']) {
      server = await startHoldfast({ directory, args: ON })
      await expect.poll(() => server.takeNews()).toContain(name)
      expect(await digest(server)).toBe(before)
      await server.stop()
      rmSync(join(directory, 'dump.rdb'), { force: true })
    }
  })

  test('rewrites under load, then a kill: the same data', { tags: 'release' }, async () => {
    const server = await startHoldfast({ directory, args: ON })
    await fill(server)
    const load = await new Counting(4).start(server)
    for (let i = 0; i < 3; i++) {
      await ask(server, 'BGREWRITEAOF')
      await until(server, 'aof_rewrites', String(i + 1))
      await until(server, 'aof_rewrite_in_progress', '0')
    }
    await load.stop()
    await until(server, 'aof_buffer_length', '0')
    expect(await info(server, 'aof_last_bgrewrite_status')).toBe('ok')
    const whole = await digest(server)
    await server.kill9()
    await server.start()
    expect(await digest(server)).toBe(whole)
    // Files that were not removed in time are removed at the start.
    while (parts().length > 3) await sleep(20)
    expect(parts()).toEqual([
      'appendonly.aof.4.base.rdb',
      'appendonly.aof.4.incr.aof',
      'appendonly.aof.manifest',
    ])
  })

  test('always: large replies, closing connections and half-closed ones get all they are owed', async () => {
    const server = await startHoldfast({ directory, args: [...ON, '--appendfsync', 'always'] })
    await fill(server)
    const client = await server.connect()
    const many = Array.from({ length: 50_000 }, (_, n) => `m${n}`)
    const replies = await client.pipeline([
      ['SADD', 'large', ...many],
      ['SMEMBERS', 'large'],
      ['SET', 'a', 1],
      ['QUIT'],
    ])
    expect(replies.map(plain).map(reply => (Array.isArray(reply) ? reply.length : reply))).toEqual([
      50_000,
      50_000,
      'OK',
      'OK',
    ])
    const socket = connect(server.port, '127.0.0.1')
    let heard = ''
    socket.on('data', chunk => {
      heard += String(chunk)
    })
    socket.end('SET b 1\r\nGET b\r\n')
    await new Promise(resolve => socket.once('close', resolve))
    expect(heard).toBe('+OK\r\n$1\r\n1\r\n')
  })
})

describe('damaged files', () => {
  const incremental = 'appendonly.aof.1.incr.aof'

  async function written(): Promise<ServerProcess> {
    const server = await startHoldfast({ directory, args: ON })
    const client = await server.connect()
    await client.pipeline([
      ['SET', 'a', 1],
      ['SET', 'b', 2],
    ])
    client.close()
    await until(server, 'aof_buffer_length', '0')
    await server.kill9()
    return server
  }

  test('a torn end is cut off, kept and told of; unless that is not wanted, or it cannot be kept', async () => {
    const server = await written()
    const { length } = readFileSync(part(incremental))
    const torn = '*1\r\n$5\r\nMULTI\r\n*3\r\n$3\r\nSET\r\n$1\r\nc\r\n$1\0\0'
    appendFileSync(part(incremental), torn)
    await expect(startHoldfast({ directory, args: [...ON, '--aof-load-truncated', 'no'] })).rejects.toThrow(
      new RegExp(
        `holdfast check --fix .*\\n.*Unexpected end of file reading the append only file ${incremental}. You can:`,
      ),
    )
    const obstacle = part(`${incremental}.cut.tmp`)
    mkdirSync(obstacle)
    await expect(startHoldfast({ directory, args: ON })).rejects.toThrow(
      `Can't keep the last ${torn.length} bytes of appendonlydir/${incremental} beside it`,
    )
    rmdirSync(obstacle)
    await server.start()
    await expect
      .poll(() => server.output)
      .toContain(`!!! Truncating the AOF ${incremental} at offset ${length} !!!`)
    expect(await ask(server, 'MGET', 'a', 'b', 'c')).toEqual(['1', '2', null])
    expect(readFileSync(part(incremental)).length).toBe(length)
    const kept = parts().filter(name => name.startsWith(`${incremental}.cut`))
    expect(kept.map(name => readFileSync(part(name), 'latin1'))).toEqual([torn])
    await expect.poll(() => server.output).toContain(`are kept in appendonlydir/${kept[0]}`)
  })

  test('a single file with LF for CRLF ends the start, and stays as and where it is', async () => {
    const file = join(directory, 'appendonly.aof')
    const text = '*3\n$3\nSET\n$1\na\n$1\n1\n'.repeat(2)
    writeFileSync(file, text)
    await expect(startHoldfast({ directory, args: ON })).rejects.toThrow(
      /a line that ends in LF instead of CRLF at byte offset 0\n.*unix2dos/,
    )
    expect([readFileSync(file, 'latin1'), parts()]).toEqual([text, []])
    writeFileSync(file, text.replaceAll('\n', '\r\n'))
    expect(await ask(await startHoldfast({ directory, args: ON }), 'GET', 'a')).toBe('1')
  })

  test('anything else is refused, with its file and byte', async () => {
    await written()
    const bytes = readFileSync(part(incremental))
    const at = bytes.indexOf('*3\r\n$3\r\nSET\r\n$1\r\nb')
    const damaged = Buffer.from(bytes)
    damaged[at] = 0x2b
    writeFileSync(part(incremental), damaged)
    await expect(startHoldfast({ directory, args: ON })).rejects.toThrow(
      new RegExp(`neither a command nor an annotation at byte offset ${at}\n.*--fix ${part(incremental)}\n`),
    )
    writeFileSync(part(incremental), '')
    const base = part('appendonly.aof.1.base.rdb')
    const image = readFileSync(base)
    rmSync(part('../appendonlydir.seal'))
    writeFileSync(base, Buffer.alloc(image.length))
    await expect(startHoldfast({ directory, args: ON })).rejects.toThrow('a base without any complete data')
    writeFileSync(base, image)
    writeFileSync(part(incremental), bytes)
    truncateSync(part('appendonly.aof.1.base.rdb'), 60)
    await expect(startHoldfast({ directory, args: ON })).rejects.toThrow(
      'Short read or OOM loading DB. Unrecoverable error, aborting now.',
    )
    writeFileSync(part('appendonly.aof.manifest'), 'file a seq 1 typo b\n')
    await expect(startHoldfast({ directory, args: ON })).rejects.toThrow('at line 1')
    writeFileSync(part('appendonly.aof.manifest'), 'file a seq 1 type b\n')
    await expect(startHoldfast({ directory, args: ON })).rejects.toThrow(
      'Unable to obtain the AOF file a length. stat: No such file or directory',
    )
  })
})

describe('replicas', () => {
  test('WAITAOF waits for the own disk and for those of replicas', async () => {
    const primary = await startHoldfast({ directory, args: ON })
    const replica = await startHoldfast({ args: ON })
    const other = await startHoldfast()
    const wait = async (...words: number[]): Promise<unknown> => {
      const client = await primary.connect()
      await client.send('INCR', 'n')
      const reply = plain(await client.send('WAITAOF', ...words))
      client.close()
      return reply
    }
    expect(await wait(1, 0, 0)).toEqual([1, 0])
    for (const node of [replica, other]) {
      await ask(node, 'REPLICAOF', '127.0.0.1', primary.port)
      await until(node, 'master_link_status', 'up')
    }
    expect(await wait(1, 1, 0)).toEqual([1, 1])
    expect(await wait(1, 2, 1)).toEqual([expect.any(Number), expect.any(Number)])
    const blocked = wait(1, 2, 0)
    await until(primary, 'blocked_clients', '1')
    await ask(primary, 'CONFIG', 'SET', 'appendonly', 'no')
    for (const refusal of [await blocked, await ask(primary, 'WAITAOF', 1, 0, 0)]) {
      expect(String(refusal)).toContain('numlocal is set but appendonly is disabled')
    }
    expect(await wait(0, 1, 0)).toEqual([0, 1])
  })

  test('a replica keeps its own, begins anew after a full sync, and goes on with it as a primary', async () => {
    const primary = await startHoldfast({ args: NO_PINGS })
    await fill(primary)
    const replica = await startHoldfast({ directory, args: ON })
    await ask(replica, 'SET', 'old', 1)
    await ask(replica, 'REPLICAOF', '127.0.0.1', primary.port)
    await until(replica, 'master_link_status', 'up')
    await ask(primary, 'SET', 'streamed', 1)
    await until(replica, 'slave_repl_offset', (await info(primary, 'master_repl_offset'))!)
    await until(replica, 'aof_rewrite_in_progress', '0')
    await until(replica, 'aof_buffer_length', '0')
    const whole = await digest(primary)
    expect(await digest(replica)).toBe(whole)
    await replica.kill9()
    await replica.start()
    expect(await digest(replica)).toBe(whole)
    await ask(replica, 'SET', 'as primary', 1)
    const after = await digest(replica)
    await until(replica, 'aof_buffer_length', '0')
    await replica.kill9()
    await replica.start()
    expect(await digest(replica)).toBe(after)
  })

  test('that end in order go on from their files; where another server has written since, they do not', {
    tags: 'release',
  }, async () => {
    const args = [...ON, '--appendfsync', 'always', '--repl-diskless-sync-delay', '0']
    const primary = await startHoldfast({ args: [...args, '--appendfsync', 'no'] })
    const follow = ['--replicaof', `127.0.0.1 ${primary.port}`]
    const replica = await startHoldfast({ directory, args: [...args, ...follow] })
    await until(replica, 'master_link_status', 'up')
    // It does not end before the first base is complete.
    await until(replica, 'aof_rewrites', '1')
    await until(replica, 'aof_rewrite_in_progress', '0')
    const again = async (node: ServerProcess, meanwhile = async () => {}): Promise<string[]> => {
      await shutDown(node)
      await meanwhile()
      await node.start()
      await until(replica, 'master_link_status', 'up')
      const client = await primary.connect()
      await client.pipeline([
        ['SELECT', 5],
        ['INCR', 'n'],
        ['WAIT', 1, 5000],
      ])
      client.close()
      expect(await digest(replica)).toBe(await digest(primary))
      return [(await info(primary, 'sync_full'))!, (await info(primary, 'sync_partial_ok'))!]
    }
    await fill(primary)
    expect(await again(replica, () => fill(primary))).toEqual(['1', '1'])
    expect(await again(replica)).toEqual(['1', '2'])
    expect(await again(primary)).toEqual(['0', '1'])
    const another = async (): Promise<void> => {
      const server = await startRedis({ directory, args: ON })
      await ask(server, 'SET', 'of another', 1)
      await server.stop()
    }
    expect(await again(replica, another)).toEqual(['1', '1'])
  })

  test('always: a replica comes, and follows, while clients write', async () => {
    const primary = await startHoldfast({ directory, args: [...ON, '--appendfsync', 'always', ...NO_PINGS] })
    const load = await new Counting(4).start(primary)
    const replica = await startHoldfast()
    await ask(replica, 'REPLICAOF', '127.0.0.1', primary.port)
    await until(replica, 'master_link_status', 'up')
    await ask(replica, 'CLIENT', 'KILL', 'TYPE', 'master')
    await sleep(50)
    await until(replica, 'master_link_status', 'up')
    await load.stop()
    await until(replica, 'slave_repl_offset', (await info(primary, 'master_repl_offset'))!)
    expect(await digest(replica)).toBe(await digest(primary))
  })
})

test('switching the file off without save points logs a warning', async () => {
  const server = await startHoldfast({ args: ['--appendonly', 'yes', '--save', ''] })
  await ask(server, 'CONFIG', 'SET', 'appendonly', 'no')
  await expect.poll(() => server.output).toContain('switched off and there are no save points')
})
