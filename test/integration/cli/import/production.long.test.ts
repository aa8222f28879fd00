/* `holdfast import` spares its source, and copes with what that hides. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { asArguments, Certificates } from '../../../support/certificates.ts'
import { eventually } from '../../../support/cluster.ts'
import { freePort } from '../../../support/free-port.ts'
import { hasOracles } from '../../../support/oracles.ts'
import { type ServerProcess, startServer } from '../../../support/servers.ts'
import { ask, at, holdfast, mistake } from '../tool.ts'
import {
  EQUAL,
  expectSame,
  follow,
  many,
  NO_DELAY,
  noise,
  ours,
  redis,
  through,
  url,
  useServers,
  withUsers,
} from './sides.ts'

const statistic = async (server: ServerProcess, name: string) =>
  Number(new RegExp(`${name}:(\\d+)`).exec(await ask(server, 'INFO stats'))[1])

describe.skipIf(!hasOracles)('a source in production', () => {
  useServers()

  test('is not read while it is idle, and not for each job of a queue', { tags: 'release' }, async () => {
    await ask(redis, 'DEBUG POPULATE 2000', ['RPUSH', 'jobs', ...many(3000, () => [noise(100)])])
    const run = await follow(url(redis, 'manual'), at(ours))
    const commands = await statistic(redis, 'total_commands_processed')
    await eventually(async () => expect(run.said.err).toContain('Following: '))
    const bytes = await statistic(redis, 'total_net_output_bytes')
    for (let n = 0; n < 20; n++) {
      await ask(redis, ['LPUSH', 'jobs', noise(1000)], `SET n ${n}`)
      await eventually(async () => expect(await ask(ours, 'GET n')).toBe(`${n}`))
    }
    expect.soft((await statistic(redis, 'total_net_output_bytes')) - bytes).toBeLessThan(30 * 20_000)
    expect.soft((await statistic(redis, 'total_commands_processed')) - commands).toBeLessThan(2000)
    expect(await run.cutOver()).toEqual(EQUAL)
    await expectSame(redis)
  })

  test('keeps its keys when it is full, and what stays behind is named', { tags: 'release' }, async () => {
    const source = await withUsers(await startServer('valkey-9.1', { args: NO_DELAY }))
    await ask(source, 'DEBUG POPULATE 12000 key 3000', 'DBSIZE', 'INFO')
    await ask(
      source,
      'CONFIG SET maxmemory-eviction-tenacity 100 maxmemory-policy allkeys-lru maxmemory 32mb',
    )
    const keys = Number(await ask(source, 'DBSIZE'))
    const command = ['import', url(source, 'replication'), at(ours)]
    const [plan, result] = [await holdfast(...command, '--dry-run'), await holdfast(...command)]
    expect(result).toEqual(EQUAL)
    expect(Number(await ask(source, 'DBSIZE'))).toBeGreaterThan(0.99 * keys)
    expect(plan.out).toMatch(/The copy takes about [\d,]{6} commands/)
    for (const { err } of [plan, result])
      expect(err).toMatch(/lacks 7 users \(blind, .*maxmemory-policy is allkeys-lru at the source/s)
    await source.stop()
  })

  test('may evict keys during the comparison', { tags: 'release' }, async () => {
    await ask(redis, 'MSET a 1 b 2', 'SET timed 1 EX 9000')
    let scans = 0
    const way = await through(redis, async text => {
      if (/SCAN.*\n1000\r/s.test(text) && ++scans === 2)
        await ask(redis, 'CONFIG SET maxmemory-policy volatile-lru maxmemory 1', 'CONFIG SET maxmemory 0')
      return text
    })
    const result = await holdfast('import', at(way), at(ours), '--method', 'dump')
    await expectSame(redis)
    expect(result).toEqual({ ...EQUAL, err: expect.stringContaining('has evicted 1 key') })
  })

  test('does not wait for the tool at its shutdown', { tags: 'release' }, async () => {
    const source = await startServer('redis-8.8', { args: [...NO_DELAY, '--shutdown-timeout', '60'] })
    const run = await follow(at(source), at(ours))
    expect(Number(await ask(source, 'SET a 1', 'WAIT 1 300'))).toBe(0)
    await expect(ask(source, 'SHUTDOWN')).rejects.toThrow()
    await eventually(async () => expect(source.output).toContain('ready to exit'))
    expect(source.output).not.toContain('Lagging replica')
    run.child.kill('SIGKILL')
    await run.ended
  })

  test('may be a cluster behind a tunnel, whose token expires', { tags: 'release' }, async () => {
    const hidden = `--cluster-enabled yes --cluster-port ${await freePort()} --cluster-announce-port ${redis.port}`
    const source = await withUsers(await startServer('valkey-9.1', { args: hidden.split(' ') }))
    await ask(source, 'CLUSTER ADDSLOTSRANGE 0 16383')
    await eventually(async () => void (await ask(source, 'SET a 1')))
    const run = await follow(url(source, 'manual'), at(ours))
    expect(await ask(ours, 'GET a')).toBe('1')
    await ask(source, 'ACL SETUSER manual resetpass >next')
    await ask(ours, 'CLIENT KILL TYPE normal')
    await ask(source, 'SET a 2')
    await eventually(() => expectSame(source))
    expect(await run.cutOver()).toEqual(EQUAL)
    await source.stop()
  })

  test('has TLS, and each refusal names the flag that leads on', { tags: 'release' }, async () => {
    const files = new Certificates()
    onTestFinished(() => files.remove())
    const port = await freePort()
    const source = await startServer('holdfast', {
      args: asArguments({ ...files.directives, 'tls-port': port }),
    })
    expect(await mistake('import', at({ port }), at(ours))).toContain('use rediss://.')
    const command = ['import', `rediss://${at({ port })}`, at(ours), '--dry-run']
    expect(await mistake(...command)).toContain('with --source-cacert')
    command.push('--source-cacert', files.path('ca.crt'))
    expect(await mistake(...command)).toContain('--source-cert and --source-key')
    command.push('--source-cert', files.path('client.crt'), '--source-key', files.path('client.key'))
    expect(await holdfast(...command)).toMatchObject({ code: 0 })
    await source.stop()
  })

  test('has indexes and keys that it does not list', async () => {
    const source = await withUsers(await startServer('holdfast'))
    await ask(source, 'SET a 1', 'FT.CREATE te:x%ts SCHEMA t TEXT')
    expect.soft(await holdfast('import', url(source, 'manual'), at(ours))).toEqual(EQUAL)
    const way = await through(source, text =>
      text
        .replace('FT._LIST', 'FT._LOST')
        .replace('search', 'absent')
        .replace('modules', 'missing')
        .replace('COUNT', 'MATCH'),
    )
    expect(await holdfast('import', at(way), at(ours), '--replace', '--method', 'dump')).toMatchObject({
      code: 2,
      out: expect.stringContaining('1 key more than its SCAN'),
      err: expect.stringContaining('does not list its indexes'),
    })
    expect(await ask(ours, 'FT._LIST')).toEqual(['te:x%ts'])
    await source.stop()
  })
})
