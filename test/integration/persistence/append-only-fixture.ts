/* Questions to servers, and data to fill them with, for the tests of the append only file. */
import { mkdtempSync, readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, beforeEach } from 'vitest'
import { until as untilSeen } from '../../support/appliance.ts'
import { plain } from '../../support/reply.ts'
import { removeDirectory, type ServerProcess } from '../../support/servers.ts'
import { info } from './saving-fixture.ts'

export const ON = ['--appendonly', 'yes']

/** The servers' directory. */
export let directory = ''

/** Creates a directory for each test of a file. */
export function directoryOfEachTest(): void {
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'holdfast-aof-'))
  })
  afterEach(() => removeDirectory(directory))
}

/** The names of the files that contain the data. */
export function parts(): string[] {
  const names = readdirSync(join(directory, 'appendonlydir'))
  return names.filter(name => !name.endsWith('.lock')).sort()
}

export const part = (name: string): string => join(directory, 'appendonlydir', name)

export async function ask(server: ServerProcess, ...words: (string | number)[]): Promise<unknown> {
  return plain(await server.send(...words))
}

/** Waits until INFO reports it. */
export const until = (server: ServerProcess, field: string, value: string): Promise<unknown> =>
  untilSeen(
    field,
    () => info(server, field),
    now => now === value,
  )

/** Values of all types, small and large, expiries, transactions, several databases. */
export async function fill(server: ServerProcess): Promise<void> {
  const client = await server.connect()
  const many = (of: (n: number) => (string | number)[]): (string | number)[] =>
    Array.from({ length: 700 }, (_, n) => of(n)).flat()
  await client.pipeline([
    ['SET', 'text', 'x\r\n\0ÿ'],
    ['SET', 'long', 'y'.repeat(100_000)],
    ['SET', 'soon', 1, 'PX', 100_000_000],
    ['SET', 'gone', 1, 'PX', 1],
    ['INCRBYFLOAT', 'float', '1.5'],
    ['RPUSH', 'small list', 1, 'b', 'c'],
    ['RPUSH', 'list', ...many(n => [`element ${n}`])],
    ['SADD', 'integers', 1, 2, 3],
    ['SADD', 'set', ...many(n => [`member ${n}`])],
    ['SPOP', 'set', 5],
    ['HSET', 'small hash', 'a', 1, 'b', 2],
    ['HSET', 'hash', ...many(n => [`field ${n}`, `value ${n}`])],
    ['ZADD', 'small zset', 1.25, 'a', '-inf', 'b'],
    ['ZADD', 'zset', ...many(n => [(n * 31) % 500, `scored ${n}`])],
    ['ZUNIONSTORE', 'both', 2, 'zset', 'small zset'],
    ['EXPIRE', 'both', 100_000],
    ['MULTI'],
    ['SELECT', 4],
    ['SET', 'in a transaction', 1],
    ['INCR', 'in a transaction'],
    ['EXEC'],
    ['GETEX', 'in a transaction', 'EX', 100_000],
    ['SELECT', 9],
    ['SET', 'in nine', 9],
    ['COPY', 'in nine', 'copied', 'DB', 4],
    ['MOVE', 'in nine', 0],
    ['SELECT', 0],
  ])
  // An expired key counts until it is accessed.
  while (plain(await client.send('EXISTS', 'gone')) !== 0) await sleep(5)
  client.close()
}
