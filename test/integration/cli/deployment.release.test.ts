/* `status`, `failover`, `backup` and `restore` on whole deployments: ours, Redis's and Valkey's. */
import { mkdirSync, rmdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, test, vi } from 'vitest'
import { hasOracles } from '../../support/oracles.ts'
import { type ServerProcess, startServer } from '../../support/servers.ts'
import { ask, at, holdfast, launch, mistake, startDeployment } from './tool.ts'

async function status(target: string, ...flags: string[]) {
  const { code, out } = await holdfast('status', target, '--json', ...flags)
  const [deployment] = JSON.parse(out).deployments
  return { code, ...deployment, found: deployment.problems.map(({ code, address }) => `${code} ${address}`) }
}

/** Each look starts a process. */
const SPARINGLY = { interval: 1000 }

describe('Holdfast', () => {
  let servers: ServerProcess[]
  let sentinels: ServerProcess[]
  beforeAll(async () => {
    ;({ servers, sentinels } = await startDeployment('holdfast', 2, 3, ['--appendonly', 'yes']))
  })

  test('status finds everything from one sentinel', async () => {
    const { out } = await vi.waitUntil(async () => {
      const result = await holdfast('status', at(sentinels[1]))
      return result.code === 0 && result
    }, 120_000)
    expect(out).toMatch(/^shop: healthy\n/)
    expect(out).toMatch(new RegExp(`primary +${at(servers[0])} +up +Holdfast`))
    for (const replica of servers.slice(1))
      expect(out).toMatch(new RegExp(`replica +${at(replica)} .*link up, lag`))
    for (const sentinel of sentinels)
      expect(out).toMatch(new RegExp(`sentinel +${at(sentinel)} +up +Holdfast`))
    expect(out).toContain('quorum 2: 3 of 3 sentinels usable')
  })

  test('mistakes about the deployment', async () => {
    const said = await Promise.all([
      mistake('status', at(servers[0])),
      mistake('status', at(sentinels[0]), '--name', 'shoe'),
      mistake('failover', at(sentinels[0]), '--to', '127.0.0.1:1'),
    ])
    expect(said[0]).toContain('is a server or a proxy, not a sentinel')
    expect(said[1]).toContain('no primary named shoe, only shop')
    expect(said[2]).toContain('127.0.0.1:1 is not a replica of shop')
  })

  test('a given replica that is unfit is named', async () => {
    const priority = async (value: number) => {
      await ask(servers[1], `CONFIG SET replica-priority ${value}`)
      for (const sentinel of sentinels) {
        const zeros = async () => String(await ask(sentinel, 'SENTINEL REPLICAS shop')).includes('priority,0')
        await expect.poll(zeros).toBe(value === 0)
      }
    }
    await priority(0)
    const said = await mistake('failover', at(sentinels[0]), '--to', at(servers[1]))
    await priority(100)
    expect(said).toContain(`The replica ${at(servers[1])} is not fit`)
  })

  test('a failover to a given replica loses no acknowledged write', async () => {
    const writer = await servers[0].connect()
    let acknowledged = 0
    const writing = (async () => {
      while ((await writer.send('INCR', 'n')).kind === 'integer') acknowledged++
    })().catch(() => {})
    const { code, out } = await holdfast(
      'failover',
      sentinels.map(at).join(','),
      '--to',
      `localhost:${servers[2].port}`,
    )
    await writing
    expect(out).toContain(`is now ${at(servers[2])} (it was ${at(servers[0])}); no write was lost`)
    expect(code).toBe(0)
    expect(acknowledged).toBeGreaterThan(0)
    expect(Number(await ask(servers[2], 'GET n'))).toBeGreaterThanOrEqual(acknowledged)
    for (const sentinel of sentinels) {
      expect(await ask(sentinel, 'SENTINEL GET-MASTER-ADDR-BY-NAME shop')).toContain(`${servers[2].port}`)
    }
    servers.reverse()
  })

  test('a backup from a replica, restored through the sentinels, is on every server', async () => {
    await ask(
      servers[0],
      ['EVAL', "for n = 1, 3000 do redis.call('SET', n, n) end", 0],
      'SELECT 2',
      'RPUSH list a b',
      'WAIT 2 0',
    )
    const digest = await ask(servers[0], 'DEBUG DIGEST')
    const saved = await holdfast('backups', 'save', 'set.rdb', at(sentinels[0]), '--replica')
    expect([at(servers[1]), at(servers[2])]).toContain(/from (.*), checksum verified/.exec(saved.out)?.[1])
    await ask(servers[0], 'SET later 1', 'SELECT 2', 'RPUSH list c')
    expect(await mistake('restore', 'set.rdb', at(servers[1]))).toContain(`its primary, ${at(servers[0])}`)
    const restored = await holdfast(
      'restore',
      'set.rdb',
      `redis+sentinel://${at(sentinels[0])}/shop`,
      '--replace',
    )
    expect(restored.out).toContain(`to ${at(servers[0])}; the data is on its disk and on 2 replicas`)
    for (const server of servers) expect(await ask(server, 'DEBUG DIGEST')).toBe(digest)
  })

  test('a restore starts again after a failover', async () => {
    const [primary, successor, third] = servers
    const digest = await ask(primary, 'DEBUG DIGEST')
    // The restore waits for this replica, so it cannot end before the failover.
    third.pause()
    const { said, ended } = launch(['restore', 'set.rdb', at(sentinels[0]), '--replace'])
    await expect.poll(() => ask(primary, 'CLIENT LIST')).toMatch(/flags=b .*cmd=wait /)
    await ask(sentinels[0], `SENTINEL FAILOVER shop TO 127.0.0.1 ${successor.port}`)
    await expect.poll(() => said.err).toContain(`Starting again on the primary ${at(successor)}`)
    third.resume()
    expect(await ended).toMatchObject({ code: 0, out: expect.stringContaining(`to ${at(successor)}`) })
    expect(await ask(successor, 'DEBUG DIGEST')).toBe(digest)
    servers = [successor, primary, third]
  })

  test('status names what is wrong', async () => {
    const [primary, first, second] = servers
    await expect.poll(async () => (await status(at(sentinels[0]))).found, SPARINGLY).toEqual([])
    // Without their rights the sentinels cannot repair what follows.
    for (const replica of [first, second]) await ask(replica, 'ACL SETUSER default -slaveof')
    await ask(first, 'REPLICAOF NO ONE')
    await ask(second, 'CONFIG SET replica-priority 0', 'REPLICAOF 127.0.0.1 1')
    const blocked = join(primary.directory, 'dump.rdb')
    rmSync(blocked, { force: true })
    mkdirSync(blocked)
    await ask(primary, 'BGSAVE')
    await expect.poll(() => ask(primary, 'INFO persistence')).toContain('rdb_last_bgsave_status:err')
    rmdirSync(blocked)
    await sentinels[2].kill9()
    await ask(sentinels[1], 'SENTINEL REMOVE shop', `SENTINEL MONITOR shop 127.0.0.1 1 2`)
    await ask(sentinels[0], 'SENTINEL DEBUG tilt-trigger 1')
    await expect.poll(() => ask(sentinels[0], 'INFO')).toContain('sentinel_tilt:1')
    const broken = await status(at(sentinels[0]))
    expect(broken.found).toEqual(
      expect.arrayContaining([
        `two-primaries ${at(first)}`,
        `link-down ${at(second)}`,
        'nobody-promotable null',
        `tilt ${at(sentinels[0])}`,
        `save-failed ${at(primary)}`,
        `sentinel-down ${at(sentinels[2])}`,
        `sentinels-disagree ${at(sentinels[1])}`,
      ]),
    )
    expect(broken.code).toBe(2)
  })

  test('--watch goes on while the sentinels go, and ends quietly with its reader', async () => {
    const { child, said, ended } = launch(['status', at(sentinels[0]), '--watch', '--json', '-i', '0.05'])
    await servers[0].kill9()
    await expect.poll(() => said.out).toContain(`Cannot connect to ${at(servers[0])}`)
    await sentinels[1].kill9()
    await expect.poll(() => said.out).toContain('"code":"no-quorum"')
    await sentinels[0].kill9()
    await expect.poll(() => said.out).toContain('"error":"Cannot connect')
    child.stdout.destroy()
    expect(await ended).toMatchObject({ code: 141, err: '' })
  })

  test('the restored data has outlasted the crash', async () => {
    await servers[0].start()
    expect(await ask(servers[0], 'DEBUG DIGEST')).toBe(await ask(servers[1], 'DEBUG DIGEST'))
    expect(await ask(servers[0], 'MGET later 3000')).toEqual([null, '3000'])
  })
})

test.skipIf(!hasOracles)("Redis's sentinels: a plain failover, with a warning; lag, divergence", async () => {
  const { servers, sentinels } = await startDeployment('redis-8.8', 1, 1)
  const target = at(sentinels[0])
  expect(await mistake('failover', target)).toContain('nothing was changed')
  const { code, out, err } = await holdfast('failover', target, '--json', '--force')
  expect(err).toContain('cannot coordinate a failover')
  expect(JSON.parse(out)).toMatchObject({ primary: at(servers[1]), coordinated: false })
  expect(code).toBe(0)
  expect(await ask(servers[0], 'ROLE')).toContain('slave')
  await expect.poll(async () => (await status(target)).found, SPARINGLY).toEqual([])
  await ask(servers[0], 'CLIENT PAUSE 60000 WRITE')
  await ask(servers[1], ['SET', 'big', 'x'.repeat(5000)])
  const behind = await status(target, '--max-lag-bytes', '4000')
  expect(behind.found).toContain(`lag ${at(servers[0])}`)
  expect(behind.primary.version).toMatch(/^Redis 8\.8/)

  const ours = await startServer('holdfast', { args: ['--replicaof', '127.0.0.1', `${servers[1].port}`] })
  await expect.poll(() => ask(sentinels[0], 'INFO')).toContain('slaves=2')
  await expect.poll(() => ask(ours, 'INFO')).toContain('master_link_status:up')
  // No full sync can repair it.
  await ask(servers[1], 'ACL SETUSER default -psync -sync', 'DEBUG REPLICATE MY.DO key')
  await expect
    .poll(async () => (await status(target)).found, SPARINGLY)
    .toContain(`replica-diverged ${at(ours)}`)
})

test.skipIf(!hasOracles)("Valkey's sentinels: a coordinated failover", async () => {
  const { servers, sentinels } = await startDeployment('valkey-9.1', 1, 1)
  const { out, err } = await holdfast('failover', `valkey://${at(sentinels[0])}`, '--json')
  expect(err).toBe('')
  expect(JSON.parse(out)).toMatchObject({ primary: at(servers[1]), coordinated: true })
  expect((await status(at(sentinels[0]))).primary).toMatchObject({ role: 'primary', address: at(servers[1]) })
  // A replica that fails to apply a command goes on, and only counts that.
  await ask(servers[1], 'SET first 1', 'WAIT 1 0')
  await ask(servers[0], 'CONFIG SET replica-read-only no', 'SET list text')
  await ask(servers[1], 'RPUSH list a', 'WAIT 1 0')
  expect((await status(at(sentinels[0]))).found).toContain(`replica-errors ${at(servers[0])}`)
})
