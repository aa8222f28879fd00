/*
 * An appliance carries a Celery and a Sidekiq worker through planned failovers, in which no job is lost, and
 * then through a kill, which can cost only jobs that were on their way to a worker (docs/queues.md).
 * HOLDFAST_HANDOVERS sets the number of planned ones. Celery also goes through restarts of the proxies.
 */
import { expect, onTestFailed, onTestFinished, test } from 'vitest'
import {
  agreedPrimary,
  expectEqual,
  handOver,
  sentinelAddresses,
  startAppliance,
  until,
  untilSettled,
} from '../../support/appliance.ts'
import { freePorts } from '../../support/free-port.ts'
import { startHaproxy } from '../../support/haproxy.ts'
import { JobQueue } from '../../support/job-queues/job-queue.ts'
import { startProxy } from '../../support/servers.ts'

const handovers = Number(process.env.HOLDFAST_HANDOVERS ?? 3)
const timeout = 210_000 + handovers * 30_000
/** So many jobs run between two failovers, at least. */
const between = 30

/** Waits until the worker has run `between` jobs that are submitted from now on; returns the first one. */
async function worksOn(queue: JobQueue): Promise<number> {
  const from = (queue.account().accepted.at(-1) ?? 0) + 2
  const ran = () => {
    const { accepted, missing } = queue.account()
    return accepted.filter(number => number >= from).length - missing.filter(number => number >= from).length
  }
  await until(`${queue.name} runs jobs`, ran, count => count >= between)
  return from
}

/** Stops the producer, and waits until all jobs from number `from` on have run. */
async function catchesUp(queue: JobQueue, from: number): Promise<number[]> {
  await queue.stopProducing()
  const missing = () => queue.account().missing.filter(number => number >= from)
  return until(`${queue.name} has run all jobs`, missing, numbers => numbers.length === 0)
}

function report(queue: JobQueue, when: string): void {
  const { accepted, refused, missing, repeated } = queue.account()
  console.log(
    `${queue.name}, ${when}: ${accepted.length} jobs accepted, ${refused.length} refused, ` +
      `${missing.length} not run, ${repeated} run again`,
  )
}

test('Celery and Sidekiq go through planned failovers and a kill', { timeout }, async () => {
  // As `make up` configures its servers.
  const appliance = await startAppliance('appendonly yes')
  const sentinels = sentinelAddresses(appliance)
  const queues = [new JobQueue('Celery', sentinels), new JobQueue('Sidekiq', sentinels)]
  onTestFailed(() => console.log(queues.map(({ output }) => output).join('\n')))
  onTestFinished(() => {
    for (const queue of queues) queue.close()
  })
  for (const queue of queues) queue.produce()
  await Promise.all(queues.map(worksOn))

  for (let round = 0; round < handovers; round++) {
    await handOver(appliance, appliance.sentinels[round % 3])
    await untilSettled(appliance)
    await Promise.all(queues.map(worksOn))
  }
  for (const queue of queues) {
    await catchesUp(queue, 0)
    report(queue, `after ${handovers} handovers`)
    expect(queue.account().refused, `the jobs that ${queue.name} refused`).toEqual([])
  }

  for (const queue of queues) queue.produce()
  await Promise.all(queues.map(worksOn))
  const killed = await agreedPrimary(appliance)
  await killed.kill9()
  const promoted = await agreedPrimary(appliance, killed)
  const recovered = await Promise.all(queues.map(worksOn))
  await killed.start()
  for (const [at, queue] of queues.entries()) {
    await catchesUp(queue, recovered[at]!)
    const unfinished = () => queue.account().unfinished
    await until(`${queue.name} has finished what it began`, unfinished, numbers => numbers.length === 0)
    report(queue, 'after the kill')
  }
  await expectEqual(appliance, promoted)
})

test('Celery behind HAProxy loses and repeats no job in rolling restarts of two proxies', {
  timeout,
}, async () => {
  const appliance = await startAppliance('quorum-writes receipt')
  const front = await freePorts(3)
  const sentinelPorts = appliance.sentinels.map(({ port }) => port)
  const start = (n: number) => startProxy(sentinelPorts, { port: front + 1 + n })
  const proxies = [await start(0), await start(1)]
  using _ = await startHaproxy(
    front,
    `listen redis
      bind 127.0.0.1:${front}
      option redispatch 1
      timeout connect 1s
      timeout client 1h
      timeout server 1h
      ${[front + 1, front + 2].map(port => `server at-${port} 127.0.0.1:${port}`).join('\n')}`,
  )
  const queue = new JobQueue('Celery', `redis://127.0.0.1:${front}`)
  onTestFailed(() => console.log(queue.output))
  onTestFinished(() => queue.close())
  for (let round = 0; round < 8; round++) {
    queue.produce()
    await worksOn(queue)
    for (const [n, proxy] of proxies.entries()) {
      await proxy.stop()
      proxies[n] = await start(n)
    }
    // On a busy machine the worker is slower than the producer, and its backlog would grow without end.
    await catchesUp(queue, 0)
  }
  report(queue, 'after eight rolling restarts')
  expect(queue.account()).toMatchObject({ refused: [], missing: [], repeated: 0 })
})
