/*
 * ioredis, node-redis and today's redis-py have a timeout of one second, and count through a frozen primary and a
 * rolling restart of the proxies. test/simulation/proxy/notices.test.ts has the cases.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { createClient } from 'redis'
import { expect, onTestFinished, test } from 'vitest'
import { replaceSilent, startAppliance, until, untilWhole } from '../../support/appliance.ts'
import { oraclesDirectory } from '../../support/oracles.ts'
import { plain } from '../../support/reply.ts'
import { startProxy } from '../../support/servers.ts'

/** A load balancer that sends each new connection to the port that `to` names. */
async function balance(to: () => number): Promise<string> {
  const server = createServer({ noDelay: true }, client => {
    const proxy = connect({ host: '127.0.0.1', port: to(), noDelay: true })
    client.on('error', () => proxy.destroy())
    proxy.on('error', () => client.destroy())
    client.pipe(proxy).pipe(client)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return `redis://127.0.0.1:${(server.address() as AddressInfo).port}`
}

test('no request fails, and no write runs twice', async () => {
  const appliance = await startAppliance('quorum-writes receipt')
  const newProxy = () => startProxy(appliance.sentinels.map(({ port }) => port))
  let proxy = await newProxy()
  const url = await balance(() => proxy.port)

  const env = { ...process.env, PYTHONPATH: join(oraclesDirectory, 'redis-py') }
  const python = spawn('/usr/bin/python3', ['-B', join(import.meta.dirname, 'maintenance.py'), url], { env })
  onTestFinished(() => void python.kill())
  const [complaints, closed] = [text(python.stderr), once(python, 'close')]
  await Promise.race([once(python.stdout, 'data'), closed])

  const errors: unknown[] = []
  const client = createClient({ url, maintEndpointType: 'none', socket: { socketTimeout: 1000 } })
  await client.on('error', error => errors.push(error)).connect()
  const io = new Redis(url, { commandTimeout: 1000, maintRelaxedCommandTimeout: 30_000 })
  io.on('error', error => errors.push(error)).on('reconnecting', () => errors.push('ioredis was closed'))
  let isOver = false
  const count = async (): Promise<void> => {
    for (let number = 1; !isOver; await sleep(10), number++)
      expect(await Promise.all([client.incr('node'), io.incr('io')])).toEqual([number, number])
    io.disconnect()
    client.destroy()
  }
  const goOn = async (): Promise<void> => {
    const counts = async () => plain(await proxy.send('MGET', 'node', 'py:1', 'py:2', 'py:3')) as string[]
    const before = await counts()
    await until('all count', counts, now => now.every((each, i) => Number(each) > Number(before[i]) + 20))
  }
  const strike = async (): Promise<void> => {
    await goOn()
    const frozen = await untilWhole(appliance)
    frozen.pause()
    // That is longer than the relaxed timeouts, too.
    await sleep(12_000)
    await replaceSilent(appliance, frozen)
    frozen.resume()
    for (let restarts = 0; restarts < 3; restarts++) {
      await goOn()
      const old = proxy
      proxy = await newProxy()
      await old.stop()
    }
    await goOn()
  }
  const finish = (): void => {
    isOver = true
    python.stdin.end()
  }
  const checkPython = async () => expect([await complaints, await closed]).toEqual(['', [0, null]])
  await Promise.all([count(), strike().finally(finish), checkPython()])
  expect(errors).toEqual([])
})
