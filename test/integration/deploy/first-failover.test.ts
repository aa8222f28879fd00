/* What the README promises: `holdfast up` with its defaults, and one connection to its URL through failovers. */
import { join } from 'node:path'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { bareTarget } from '../../../cli/core/connect/target.ts'
import { locate } from '../../../cli/core/deployment/locate.ts'
import { LocalAppliance } from '../../../cli/core/local/local.ts'
import { freePort, freePorts } from '../../support/free-port.ts'
import { directory, holdfast } from '../cli/tool.ts'
import { untilHealthy, up } from './running-up.ts'

test('a connection outlasts kill -9 of the primary and a planned failover, and each write counts once', async () => {
  const ports = ['-p', await freePorts(3), '-s', await freePorts(3), '--proxy-port', await freePort()]
  const { said } = await up('data', ports)
  const redis = new Redis(/redis:\S+/.exec(said.out)![0], { retryStrategy: null })
  onTestFinished(() => redis.disconnect())
  const primaryPid = async () => Number(/process_id:(\d+)/.exec(await redis.info('server'))![1])
  const counts: Promise<unknown>[] = []
  const writer = setInterval(() => counts.push(redis.incr('n').catch(String)), 20)
  onTestFinished(() => clearInterval(writer))
  await untilHealthy()

  const first = await primaryPid()
  process.kill(first, 'SIGKILL')
  // A tool that looks for the primary at once is not given the dead one.
  await expect.poll(() => said.out, { interval: 1 }).toContain('was killed')
  const appliance = LocalAppliance.in(join(directory, 'data'))!
  const { address } = await locate({ ...bareTarget([]), appliance })
  expect(appliance.isDown(address)).toBe(false)
  await expect.poll(primaryPid).not.toBe(first)
  await untilHealthy()

  const second = await primaryPid()
  expect(await holdfast('failover')).toMatchObject({ code: 0 })
  await expect.poll(primaryPid).not.toBe(second)

  clearInterval(writer)
  expect(await Promise.all(counts)).toEqual(counts.map((_, at) => at + 1))
  expect(await redis.get('n')).toBe(String(counts.length))
})
