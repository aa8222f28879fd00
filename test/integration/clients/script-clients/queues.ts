/* The queues of node-resque and bee-queue. */
import BeeQueue from 'bee-queue'
import { Queue, Scheduler, Worker } from 'node-resque'
import { type Connect, type Course, waitFor } from './course.ts'

const JOBS = 20

export function nodeResque(connect: Connect): Course {
  let added = 0
  const jobs = { add: { perform: async (a: number, b: number) => void (added += a + b) } }
  // This package has its own ioredis, which is another type.
  const connection = () => ({ redis: connect() as never })
  const queue = new Queue({ connection: connection() }, jobs)
  const worker = new Worker({ connection: connection(), queues: ['sums'], timeout: 20 }, jobs)
  const scheduler = new Scheduler({ connection: connection(), timeout: 50 })
  for (const each of [queue, worker, scheduler]) each.on('error', () => {})
  async function round(): Promise<void> {
    const wanted = added + 3 * (JOBS + 1)
    for (let i = 0; i < JOBS; i++) await queue.enqueue('sums', 'add', [1, 2])
    await queue.enqueueIn(10, 'sums', 'add', [1, 2])
    await waitFor('jobs of node-resque', () => added >= wanted)
  }
  return {
    async before() {
      await Promise.all([queue.connect(), worker.connect(), scheduler.connect()])
      await Promise.all([worker.start(), scheduler.start()])
      await round()
    },
    after: round,
    async end() {
      await Promise.all([worker.end(), scheduler.end()])
      await queue.end()
    },
  }
}

/**
 * Its client does not support sentinels; `port` leads to the primary. A queue loads its scripts when it is
 * created and relies on them. As in Redis 7, a replica has none of its primary's scripts, so after a failover
 * a new queue is needed.
 */
export function beeQueue(port: number): Course {
  let queue: BeeQueue<{ x: number }> | null = null
  async function round(): Promise<void> {
    await queue?.close(1)
    queue = new BeeQueue('bees', {
      activateDelayedJobs: true,
      nearTermWindow: 1000,
      redis: { host: '127.0.0.1', port, retry_strategy: () => 50 },
    })
    let done = 0
    queue.on('error', () => {})
    queue.on('succeeded', () => done++)
    await queue.ready()
    queue.process(3, async (job: { data: { x: number } }) => job.data.x)
    await queue.saveAll(Array.from({ length: JOBS }, (_, x) => queue!.createJob({ x })))
    const delayed = queue.createJob({ x: 1 }).delayUntil(Date.now() + 20)
    await delayed.save()
    await queue.checkStalledJobs()
    await waitFor('jobs of bee-queue', () => done > JOBS)
  }
  return { before: round, after: round, end: async () => queue?.close() }
}
