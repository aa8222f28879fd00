/* Appliances that keep no data files, as real processes. test/simulation/cache has more kinds of loss. */
import { globSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { startAppliance } from '../../../cli/library/appliance.ts'
import { freePorts } from '../../support/free-port.ts'
import { directory, holdfast, mistake } from '../cli/tool.ts'
import { untilHealthy, up } from './running-up.ts'

const [port, sentinelPort] = [await freePorts(3), await freePorts(3)]
const FLAGS = ['--port', port, '--sentinel-port', sentinelPort, '--proxy-port', 0, '--set=warm-up=no']

test('up --cache returns by itself when all servers have lost their directories, and stays a cache', async () => {
  const found = (pattern: string) => globSync(join(directory, 'cache', pattern))
  const stop = await up('cache', [...FLAGS, '--cache', '--maxmemory', '9mb'])
  expect(stop.said.out).toContain('each server holds 9mb')
  for (const path of found('server-*/pid')) process.kill(Number(readFileSync(path, 'utf8')), 'SIGKILL')
  for (const path of found('server-*')) rmSync(path, { recursive: true, maxRetries: 3 })
  await expect.poll(() => stop.said.out).toContain('is back as a replica')
  await untilHealthy('--data', 'cache')
  await stop()
  expect(found('**/{*.rdb,appendonlydir,backups}')).toEqual([])
  expect(await mistake('up', '--data', 'cache', '--quorum-writes', 'fsync')).toContain(
    'A cache has no data files',
  )
})

test('a store without files starts again after a stop, and is not made a cache', async () => {
  await (await up('plain', [...FLAGS, '--set=appendonly=no', '--set=save=']))()
  expect(await mistake('up', '--data', 'plain', '--cache')).toContain('plain holds a store')
  const { said } = await up('plain')
  expect(said.out + said.err).not.toMatch(/\blost\b|keeps a history/)
})

test.each([{}, { shards: 3 }])('the library has the switch: %o', { tags: 'release' }, async shape => {
  const appliance = await startAppliance({ ...shape, cache: true, config: { 'warm-up': false } })
  onTestFinished(() => appliance.stop())
  await Promise.all(appliance.servers.map(server => server.kill()))
  await appliance.restart()
  expect((await holdfast('cli', appliance.servers[0].url, 'info')).out).toContain('deployment_cache:1')
})
