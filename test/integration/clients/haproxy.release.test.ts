/* The recipe for HAProxy in docs/migration.md, with writers that only reconnect when they are closed. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import {
  agreedPrimary,
  handOver,
  replaceSilent,
  startAppliance,
  untilWhole,
} from '../../support/appliance.ts'
import { freePorts } from '../../support/free-port.ts'
import { startHaproxy } from '../../support/haproxy.ts'
import { RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { stopAll } from '../../support/server-process.ts'

const page = readFileSync(join(import.meta.dirname, '../../../docs/migration.md'), 'utf8')
const port = await freePorts(7)
const recipe = /```haproxy\n(.*?)```/s
  .exec(page)![1]!
  .replace(':6400', `:${port}`)
  .replace(/db-(\d):6378 port 9379/g, (_, n) => `127.0.0.1:${port + Number(n)} port ${port + 3 + Number(n)}`)

afterAll(stopAll)

function startWriter(keepsConnection: boolean) {
  const writer = { acknowledged: [] as string[], errors: new Set<string>(), isRunning: true }
  const write = async () => {
    const client = await RawClient.connect({ port, patienceMs: 600_000 })
    try {
      do {
        const member = `${keepsConnection}-${writer.acknowledged.length}`
        const reply = await client.send('SADD', 'written', member)
        if (reply.kind === 'error') writer.errors.add(reply.text.split(' ')[0]!)
        else writer.acknowledged.push(member)
        await sleep(20)
      } while (keepsConnection && writer.isRunning)
    } finally {
      client.close()
    }
  }
  const run = async () => {
    while (writer.isRunning) await write().catch(() => sleep(20))
  }
  void run()
  onTestFinished(() => {
    writer.isRunning = false
  })
  return writer
}

test('writers follow handovers, a freeze and a kill, and never meet a replica', async () => {
  const appliance = await startAppliance(
    [1, 2, 3].map(n => `quorum-writes receipt\nprimary-port ${port + n}\ncontrol-port ${port + 3 + n}`),
  )
  using _ = await startHaproxy(port, recipe)
  const writers = [startWriter(true), startWriter(false)]
  const writeMore = () =>
    Promise.all(
      writers.map(({ acknowledged }) =>
        expect.poll(() => acknowledged.length).toBeGreaterThan(acknowledged.length + 60),
      ),
    )
  await writeMore()
  for (let n = 0; n < 3; n++) {
    await handOver(appliance)
    await writeMore()
  }
  const frozen = await untilWhole(appliance)
  frozen.pause()
  await replaceSilent(appliance, frozen)
  await writeMore()
  frozen.resume()
  await untilWhole(appliance)
  await writeMore()
  const killed = await agreedPrimary(appliance)
  await killed.kill9()
  const last = await agreedPrimary(appliance, killed)
  await writeMore()

  expect(writers.flatMap(({ errors }) => [...errors])).not.toContain('READONLY')
  const acknowledged = writers.flatMap(writer => writer.acknowledged)
  const client = await last.connect()
  expect(plain(await client.send('SMEMBERS', 'written'))).toEqual(expect.arrayContaining(acknowledged))
  client.close()
})
