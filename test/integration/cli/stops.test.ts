/* Stops that do not heal by themselves: the command that the log, the error and `status` name ends each. */
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { ClusterServer, SHARD_KEYS } from '../../support/cluster.ts'
import { startHoldfast } from '../../support/servers.ts'
import { ask, at, holdfast, mistake, startDeployment } from './tool.ts'

const PATIENCE = { timeout: 60_000 }

/** The words of the first command that `said` comes to name. */
function named(said: () => Promise<unknown> | string, about: string): Promise<string[]> {
  const find = async () =>
    new RegExp(`"holdfast (${about} [^"]*)"`).exec(String(await said()))?.[1]?.split(' ')
  return vi.waitUntil(find, PATIENCE)
}

test.concurrent('a shard comes back without its files', { tags: 'release' }, async () => {
  const args = ['--quorum-writes', 'receipt', '--appendonly', 'yes']
  const nodes = await Promise.all(Array.from({ length: 6 }, () => ClusterServer.start('holdfast', args)))
  const [kept, lost] = nodes
  expect((await holdfast('cluster', 'create', ...nodes.map(at), '--replicas', '2')).code).toBe(0)
  const roles = await Promise.all(nodes.map(node => node.ask('ROLE')))
  const shard = nodes.filter((node, n) => node === lost || roles[n][2] === lost.port)
  await kept.demand('SET', SHARD_KEYS[0], 'kept')
  await kept.ask(
    'FUNCTION',
    'LOAD',
    "#!lua name=shop\nredis.register_function('f', function() return 42 end)",
  )
  await Promise.all(shard.map(({ process }) => process.kill9()))
  for (const { process } of shard) {
    for (const name of readdirSync(process.directory))
      rmSync(join(process.directory, name), { recursive: true })
  }
  await Promise.all(shard.map(({ process }) => process.start()))
  await kept.demand('CONFIG', 'SET', 'cluster-node-timeout', '1000')

  const command = await named(() => kept.ask('GET', SHARD_KEYS[0]), 'cluster fix')
  await kept.demand('CONFIG', 'SET', 'cluster-node-timeout', '60000')
  expect(command).toEqual(['cluster', 'fix', at(kept), '--accept-loss', lost.id.slice(0, 10)])
  expect(kept.process.output).toContain(command.join(' '))
  expect((await holdfast('status', at(kept))).out).toMatch(
    new RegExp(`cluster fix \\S+ --accept-loss ${command[4]}`),
  )
  expect(await mistake('cluster', 'fix', at(kept))).toContain('Nothing was given up')

  const { code, err } = await holdfast(...command)
  expect({ code, err }).toEqual({ code: 0, err: expect.stringContaining('slots 8192-16383 are lost') })
  expect(await kept.ask('GET', SHARD_KEYS[0])).toBe('kept')
  const replies = await Promise.all(shard.map(node => node.ask('FCALL', 'f', 1, SHARD_KEYS[2])))
  expect(replies).toContain(42)
  expect(String(await kept.ask('CLUSTER', 'NODES')).match(/\n/g)).toHaveLength(6)
  await Promise.all(nodes.map(({ process }) => process.kill9()))
})

test.concurrent('all servers come back on other ports; then none can be promoted', async () => {
  const { servers, sentinels } = await startDeployment('holdfast', 1, 1)
  const [sentinel] = sentinels
  await Promise.all(servers.map(server => server.kill9()))
  await ask(sentinel, 'SENTINEL SET shop down-after-milliseconds 1000')
  const moved = await Promise.all([1, 2].map(() => startHoldfast({ config: 'replica-priority 0\n' })))
  for (const server of moved) await ask(server, `SET from ${server.port}`)
  const addresses = moved.map(at).join()
  const words = await named(() => sentinel.output, 'members relocate')
  const relocate = words.join(' ').replace('<their addresses>', addresses).split(' ')
  expect((await holdfast('status', at(sentinel))).out).toContain('holdfast members relocate --servers')
  expect(await mistake(...relocate)).toContain('choose with --primary')
  expect(await holdfast(...relocate, '--primary', at(moved[1]))).toMatchObject({ code: 0, err: '' })
  await expect.poll(() => ask(moved[0], 'GET from').catch(String), PATIENCE).toBe(`${moved[1].port}`)
  const known = async () => String(await ask(sentinel, 'SENTINEL REPLICAS shop')).match(/127\.0\.0\.1:\d+/g)
  await expect.poll(known, PATIENCE).toEqual([at(moved[0])])

  expect(await mistake('members', 'relocate', at(sentinel), '--servers', at(moved[0]))).toContain(
    'not among the servers',
  )
  expect((await holdfast(...relocate)).code).toBe(0)

  await moved[1].kill9()
  await expect.poll(() => sentinel.output, PATIENCE).toContain('no replica can be promoted')
  // Only the operator knows that the primary will not return.
  expect(sentinel.output + (await holdfast('status', at(sentinel))).out).not.toContain('accept-loss')
  const accept = ['failover', at(sentinel), '--accept-loss']
  expect(await holdfast(...accept)).toMatchObject({ code: 0, out: expect.stringContaining(at(moved[0])) })
  expect(await ask(moved[0], 'SET again 1')).toBe('OK')
})
