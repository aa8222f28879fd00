/* Subscribers behind proxies that are processes. test/simulation/proxy/messages.test.ts has the single cases. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { handOver, replaceSilent, startAppliance, untilWhole } from '../../support/appliance.ts'
import { fixedSentinel } from '../../support/fixed-sentinel.ts'
import type { RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { startProxy, startServer } from '../../support/servers.ts'

const PATIENT = { patienceMs: 300_000 }
/** Messages that a subscriber may lack. They take 4 MB, so however long it is away, the servers keep them. */
const LEAD_MAX = 20_000

test('each message arrives once through a handover, a frozen primary and a killed one', async () => {
  const appliance = await startAppliance('quorum-writes receipt\nappendonly yes')
  const ports = appliance.sentinels.map(({ port }) => port)
  const proxies = await Promise.all(
    [1, 2].map(() => startProxy(ports, { args: ['--hold-timeout', '300000'] })),
  )
  const [publisher, byName, byPattern] = await Promise.all([0, 0, 1].map(n => proxies[n].connect(PATIENT)))
  await byName.send('SUBSCRIBE', 'news')
  await byPattern.pipeline([
    ['HELLO', 3],
    ['PSUBSCRIBE', 'n*'],
  ])
  const textOf = (n: number): string => `${n}`.padEnd(n % 500 === 0 ? 100_000 : 10)
  let [published, isOver] = [0, false]
  const heard = new Map([byName, byPattern].map(client => [client, 0]))
  const heardByAll = (): number => Math.min(...heard.values())
  const publish = async (): Promise<void> => {
    for (; !isOver; await sleep(5)) {
      if (published - heardByAll() > LEAD_MAX) continue
      await publisher.pipeline([1, 2, 3, 4].map(() => ['PUBLISH', 'news', textOf(published++)]))
    }
    await publisher.send('PUBLISH', 'news', 'end')
  }
  const listen = async (client: RawClient): Promise<void> => {
    for (let n = 0; ; n++) {
      const text = (plain(await client.next()) as string[]).at(-1)
      if (text !== textOf(n)) return expect([text?.trim(), n]).toEqual(['end', published])
      heard.set(client, n + 1)
    }
  }
  const strike = async (): Promise<void> => {
    // The second proxy comes late to the new primary.
    proxies[1].pause()
    await handOver(appliance)
    const frozen = await untilWhole(appliance)
    proxies[1].resume()
    frozen.pause()
    await replaceSilent(appliance, frozen)
    frozen.resume()
    // It may have needed a full sync, and as the next primary could not replay what came before that.
    await untilWhole(appliance)
    await expect.poll(heardByAll).toBeGreaterThan(published)
    await (await untilWhole(appliance)).kill9()
  }
  await Promise.all([publish(), listen(byName), listen(byPattern), strike().finally(() => (isOver = true))])
  await Promise.all([...proxies, ...appliance.servers, ...appliance.sentinels].map(each => each.kill9()))
})

test('a restart of Redis, which has no marks, closes a subscriber', async () => {
  const first = await startServer('redis')
  const proxy = await startProxy([await fixedSentinel(first.port)])
  const subscriber = await proxy.connect(PATIENT)
  await subscriber.send('SUBSCRIBE', 'news')
  await first.kill9()
  const second = await startServer('redis', { port: first.port })
  await subscriber.untilClosed()
  await Promise.all([proxy.kill9(), second.kill9()])
})
