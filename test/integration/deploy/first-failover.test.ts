/* What the README promises: `holdfast up` with its defaults, and one connection to its URL through failovers. */
import { globSync, readFileSync, statSync } from 'node:fs'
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
  const stop = await up('data', ports, { HOLDFAST_PASSWORD: undefined })
  const { said } = stop
  const url = /redis:\S+/.exec(said.out)![0]
  expect(await holdfast('url')).toEqual({ code: 0, out: `${url}\n`, err: '' })
  const redis = new Redis(url, { retryStrategy: null })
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
  const { address } = await locate({ ...bareTarget([]), appliance, loginAt: at => appliance.nodeLoginAt(at) })
  expect(appliance.isDown(address)).toBe(false)
  await expect.poll(primaryPid).not.toBe(first)
  await untilHealthy()

  const second = await primaryPid()
  expect(await holdfast('failover')).toMatchObject({ code: 0 })
  await expect.poll(primaryPid).not.toBe(second)

  clearInterval(writer)
  expect(await Promise.all(counts)).toEqual(counts.map((_, at) => at + 1))
  expect(await redis.get('n')).toBe(String(counts.length))

  // Other users of the machine get neither the keys nor the password.
  const { port, password } = new URL(url)
  for (const each of [Number(port), ports[1], ports[3]]) {
    const stranger = new Redis(Number(each), { enableReadyCheck: false, retryStrategy: null, protocol: 2 })
    await expect(stranger.info()).rejects.toThrow('NOAUTH')
    stranger.disconnect()
  }
  expect((await fetch(`http://127.0.0.1:${Number(ports[1]) + 3000}/api/v1/slowlog`)).status).toBe(401)
  const files = globSync(join(directory, 'data/**')).filter(path => !/\.tmp$|temp-/.test(path))
  const shown = files.filter(path => (statSync(path).mode & 0o170004) === 0o100004)
  expect(shown.filter(path => !/\/(log|pid|deployment-id)$|\.(pid|lock)$/.test(path))).toEqual([])
  expect(shown.filter(path => readFileSync(path, 'latin1').includes(password))).toEqual([])

  // Nor does the log of a later start.
  await stop()
  const token = /#token=(\S+)/.exec(said.out)![1]!
  const later = (await up('data', [], { HOLDFAST_PASSWORD: undefined })).said
  for (const secret of [password, token]) expect(later.out + later.err).not.toContain(secret)
  expect((await holdfast('url', '--dashboard')).out).toContain(token)
})
