/*
 * A replica that cannot apply what its primary sent, among real processes: behind one with a type that
 * we lack, before the sentinels of every maker, after restarts, and with the directives that concern it.
 */
import { appendFileSync, mkdirSync, readFileSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, test } from 'vitest'
import { until } from '../../support/appliance.ts'
import { freePort } from '../../support/free-port.ts'
import {
  madeUpEntry,
  madeUpPayload,
  rdbOf,
  scriptedPrimary,
  stringEntry,
} from '../../support/made-up-module.ts'
import { hasOracles } from '../../support/oracles.ts'
import { type Arg, encodeRequest } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { stopAll } from '../../support/server-process.ts'
import { type ServerProcess, startHoldfast, startSentinel, startServer } from '../../support/servers.ts'

const AT_ONCE = ['--repl-diskless-sync-delay', '0']

afterEach(stopAll)

/** The last reply to requests on a new connection. */
async function ask(server: ServerProcess, ...requests: (string | Arg[])[]): Promise<unknown> {
  const client = await server.connect()
  const replies = await client.pipeline(requests.map(each => (Array.isArray(each) ? each : each.split(' '))))
  client.close()
  return plain(replies.at(-1)!)
}

async function info(server: ServerProcess, field: string): Promise<string | undefined> {
  return new RegExp(`^${field}:(.*)\r$`, 'm').exec(String(await ask(server, 'INFO')))?.[1]
}

function reports(server: ServerProcess, field: string, value: string | undefined): Promise<unknown> {
  return until(
    `${field} is ${value}`,
    () => info(server, field),
    found => found === value,
  )
}

async function replicaOf(primary: ServerProcess, ...args: string[]): Promise<ServerProcess> {
  const replica = await startHoldfast({ args: ['--replicaof', `127.0.0.1 ${primary.port}`, ...args] })
  await reports(replica, 'master_link_status', 'up')
  await until(
    'it counts',
    () => ask(primary, 'SET text a', 'WAIT 1 100'),
    count => count === 1,
  )
  return replica
}

test('a key of a module that we lack stops it until the key is gone', async () => {
  const [primary, port] = await Promise.all([scriptedPrimary(rdbOf()), freePort()])
  const args = ['--replicaof', `127.0.0.1 ${primary.port}`, '--control-port', String(port)]
  const replica = await startHoldfast({ args })
  await reports(replica, 'master_link_status', 'up')
  const get = (path: string) => fetch(`http://127.0.0.1:${port}/${path}`)
  expect((await get('readyz')).status).toBe(200)
  primary.rdb = rdbOf(madeUpEntry('key'))
  primary.stream('MY.DO key private')
  await reports(replica, 'master_diverged_command', 'my.do')
  const ready = await get('readyz')
  expect([ready.status, await ready.text()]).toEqual([503, expect.stringContaining("command 'my.do'")])
  expect((await get('servingz')).status).toBe(503)
  expect(await (await get('metrics')).text()).toContain('holdfast_replica_diverged{command="my.do"} 1')
  await reports(replica, 'master_sync_refused', '1')
  expect(await info(replica, 'master_diverged')).toBe('1')
  expect(replica.output).not.toContain('private')

  primary.rdb = rdbOf(stringEntry('later', '1'))
  await ask(replica, `REPLICAOF 127.0.0.1 ${primary.port}`)
  await reports(replica, 'slave_priority', '100')
  expect(await ask(replica, 'GET later')).toBe('1')
  expect((await get('readyz')).status).toBe(200)
})

test.skipIf(!hasOracles)('under skip-unsupported-keys, commands about such keys are counted', async () => {
  const primary = await startServer('redis-8.8', { args: AT_ONCE })
  const replica = await replicaOf(primary, '--skip-unsupported-keys', 'yes', '--appendonly', 'yes')
  await reports(replica, 'aof_rewrite_in_progress', '0')
  const lines = ['MY.DO a 1', 'MULTI', 'INCR n', 'MY.DO r 2', 'RENAME r old', 'INCR n', 'EXEC']
  await ask(primary, 'SET old 1', 'SET older 1', ...lines.map(line => `DEBUG REPLICATE ${line}`))
  const restore = ['DEBUG', 'REPLICATE', 'RESTORE', 'older', 0, madeUpPayload(), 'REPLACE']
  expect(await ask(primary, restore, 'SET last 1', 'WAIT 1 5000')).toBe(1)
  const skipped = '4'
  const state = async () => [
    await ask(replica, 'MGET n old older'),
    await info(replica, 'skipped_commands'),
    await info(replica, 'replica_divergences'),
  ]
  expect(await state()).toEqual([['2', null, null], skipped, '0'])
  await primary.kill9()
  await ask(replica, 'SHUTDOWN').catch(() => {})
  await replica.exited()
  await replica.start()
  expect(await state()).toEqual([['2', null, null], skipped, '0'])
})

test.skipIf(!hasOracles)('no sentinel promotes it when its primary dies', async () => {
  const primary = await startServer('redis-8.8', { args: AT_ONCE })
  const replica = await replicaOf(primary)
  // Each watches under a name of its own, so that each leads a failover.
  const sentinels = await Promise.all(
    (['holdfast', 'redis', 'redis-8.8', 'valkey-9.1'] as const).map(maker => {
      const lines = [`monitor ${maker} 127.0.0.1 ${primary.port} 1`]
      // One that still has the INFO from before is refused, and tries again after twice this time.
      lines.push(`failover-timeout ${maker} 500`)
      return startSentinel({ config: lines.map(line => `sentinel ${line}\n`).join('') }, maker)
    }),
  )
  const said = (sentinel: ServerProcess, text: string) =>
    until(`${sentinel.maker} says ${text}`, () => sentinel.output.includes(text), Boolean)
  await Promise.all(sentinels.map(sentinel => said(sentinel, '+slave')))
  // No full sync can repair it.
  await ask(primary, 'ACL SETUSER default -psync -sync', 'DEBUG REPLICATE MY.DO key')
  await reports(replica, 'master_diverged', '1')
  // Any earlier, a busy machine could have caused a failover while the replica was still sound.
  for (const each of sentinels) await ask(each, `SENTINEL SET ${each.maker} down-after-milliseconds 300`)
  await primary.kill9()
  await Promise.all(sentinels.map(sentinel => said(sentinel, '-failover-abort-no-good-slave')))
  expect(await info(replica, 'role')).toBe('slave')
})

test.each([
  ['an RDB file', 'SAVE', []],
  ['an append only file', 'PING', ['--appendonly', 'yes']],
  ['a rewritten one', 'BGREWRITEAOF', ['--appendonly', 'yes', '--aof-use-rdb-preamble', 'no']],
])('it is still diverged after a restart from %s', { tags: 'release' }, async (_, save, args) => {
  const primary = await startHoldfast()
  const replica = await replicaOf(primary, '--replica-lineage-guard-seconds', '0', ...args)
  const transaction = ['MULTI', 'SET half 1', 'LPUSH text x', 'EXEC'].map(line => `DEBUG REPLICATE ${line}`)
  // No full sync can repair it meanwhile.
  await ask(primary, 'ACL SETUSER default -psync -sync', ...transaction)
  await reports(replica, 'master_diverged', '1')
  await ask(replica, save)
  await reports(replica, 'aof_rewrite_in_progress', '0')
  if (args.length > 0)
    await until(
      'it is noted',
      () => readFileSync(lastPart(replica), 'latin1'),
      text => text.includes('#DIVERGED'),
    )
  await replica.kill9()
  await replica.start()
  expect([await info(replica, 'master_diverged_command'), await info(replica, 'slave_priority')]).toEqual([
    'lpush',
    '0',
  ])

  await ask(primary, 'ACL SETUSER default +@all')
  await reports(replica, 'master_link_status', 'up')
  expect(await ask(replica, 'EXISTS half')).toBe(0)
  await ask(primary, 'ACL SETUSER default -psync -sync')
  await reports(replica, 'aof_rewrite_in_progress', '0')
  await ask(replica, 'SHUTDOWN SAVE').catch(() => {})
  await replica.exited()
  await replica.start()
  expect([await info(replica, 'master_diverged'), await ask(replica, 'EXISTS half')]).toEqual([undefined, 0])
})

function lastPart({ directory }: ServerProcess): string {
  const manifest = readFileSync(join(directory, 'appendonlydir/appendonly.aof.manifest'), 'latin1')
  return join(directory, 'appendonlydir', [...manifest.matchAll(/^file (\S+)/gm)].at(-1)![1]!)
}

test('a failure in its own append only file is a divergence; with panic it ends the start', async () => {
  const config = 'appendonly yes\npropagation-error-behavior panic-on-replicas\n'
  const server = await startHoldfast({ config })
  await server.kill9()
  appendFileSync(lastPart(server), encodeRequest(['SET', 'k', 'v', 'FUTURE']))
  await server.start()
  expect([await info(server, 'unexpected_error_replies'), await ask(server, 'SET k v')]).toEqual(['1', 'OK'])
  await server.kill9()
  appendFileSync(server.configPath, `replicaof 127.0.0.1 ${await freePort()}\n`)
  await server.start()
  expect(await info(server, 'master_diverged_command')).toBe('set')
  await server.kill9()
  appendFileSync(server.configPath, 'propagation-error-behavior panic\n')
  await expect(server.start()).rejects.toThrow(/ended with 1[\s\S]*propagation-error-behavior is panic/)
})

test.each(['panic', 'panic-on-replicas'])('propagation-error-behavior %s ends a replica', async behavior => {
  const primary = await startHoldfast()
  const replica = await replicaOf(primary, '--propagation-error-behavior', behavior)
  await ask(primary, 'DEBUG REPLICATE LPUSH text x')
  await replica.exited()
  expect(replica.exitCode).toBe(1)
  await until(
    'it says why',
    () => replica.output,
    text => text.includes("could not apply the command 'lpush'"),
  )
})

test('it does not follow while its disk fails, unless replica-ignore-disk-write-errors says so', async () => {
  const primary = await startHoldfast()
  const replica = await replicaOf(primary)
  const obstacle = join(replica.directory, 'dump.rdb')
  mkdirSync(obstacle)
  await ask(replica, ['CONFIG', 'SET', 'save', '3600 1'], 'BGSAVE')
  await reports(replica, 'master_link_waits_for_disk', '1')
  expect(await ask(primary, 'SET k 1', 'WAIT 1 300')).toBe(0)
  expect(await ask(replica, 'GET k')).toBe(null)
  await ask(replica, 'CONFIG SET replica-ignore-disk-write-errors yes')
  expect(await ask(primary, 'SET k 2', 'WAIT 1 0')).toBe(1)
  await ask(replica, 'CONFIG SET replica-ignore-disk-write-errors no')
  expect(await ask(primary, 'SET k 3', 'WAIT 1 300')).toBe(0)
  rmdirSync(obstacle)
  await reports(replica, 'master_link_status', 'up')
  expect(await ask(primary, 'SET k 4', 'WAIT 1 0')).toBe(1)
  expect(await info(primary, 'sync_full')).toBe('1')
})

test.skipIf(!hasOracles)('a JSON path in the stream of Redis matches what it matches there', async () => {
  const primary = await startServer('redis-8.8', { args: AT_ONCE })
  const replica = await replicaOf(primary)
  const writes = ['JSON.SET d $ [1,2]', 'JSON.DEL d $[-3]'].map(each => `DEBUG REPLICATE ${each}`)
  expect(await ask(primary, ...writes, 'SET text b', 'WAIT 1 0')).toBe(1)
  expect([await ask(replica, 'JSON.GET d'), await info(primary, 'sync_full')]).toEqual(['[2]', '1'])
})
