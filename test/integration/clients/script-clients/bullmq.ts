/* BullMQ: plain and delayed jobs, a flow, a scheduler, a rate limit, and a job whose worker has died. */
import { FlowProducer, type Job, Queue, Worker } from 'bullmq'
import { type Connect, type Course, waitFor } from './course.ts'

export function bullmq(connect: Connect): Course {
  const queue = new Queue('jobs', { connection: connect() })
  const flows = new FlowProducer({ connection: connect() })
  const done = new Map<string, number>()
  const finished = (job: Job): void => {
    done.set(job.name, (done.get(job.name) ?? 0) + 1)
  }
  const work = async (job: Job): Promise<string> => {
    const children = await job.getChildrenValues()
    return `${job.name}:${Object.keys(children).length}`
  }
  const options = { connection: connect(), stalledInterval: 200, lockDuration: 1000 }
  const workers = [
    new Worker('jobs', work, { ...options, concurrency: 5 }),
    new Worker('limited', work, { ...options, connection: connect(), limiter: { max: 5, duration: 100 } }),
  ]
  const results = new Map<string, string>()
  for (const worker of workers) {
    worker.on('error', () => {})
    worker.on('completed', (job, result) => {
      finished(job)
      results.set(job.name, String(result))
    })
  }
  queue.on('error', () => {})
  flows.on('error', () => {})
  const limited = new Queue('limited', { connection: connect() })
  limited.on('error', () => {})

  async function round(name: string): Promise<void> {
    const many = Array.from({ length: 20 }, () => ({ name: `${name} plain`, data: {} }))
    await queue.addBulk(many)
    await queue.add(`${name} delayed`, {}, { delay: 50 })
    await queue.add(`${name} urgent`, {}, { priority: 1 })
    await limited.addBulk(Array.from({ length: 12 }, () => ({ name: `${name} limited`, data: {} })))
    const children = Array.from({ length: 3 }, () => ({ name: `${name} child`, queueName: 'jobs', data: {} }))
    await flows.add({ name: `${name} parent`, queueName: 'jobs', children })
    const wanted = { plain: 20, delayed: 1, urgent: 1, limited: 12, child: 3, parent: 1 }
    for (const [kind, count] of Object.entries(wanted)) {
      await waitFor(`BullMQ's ${name} ${kind}`, () => (done.get(`${name} ${kind}`) ?? 0) >= count)
    }
    if (results.get(`${name} parent`) !== `${name} parent:3`) throw new Error('a parent without its children')
  }

  /** A worker takes a job and dies; another one receives the job. */
  async function stalled(): Promise<void> {
    const taken = Promise.withResolvers<void>()
    const hangs = async (): Promise<never> => {
      taken.resolve()
      return new Promise(() => {})
    }
    const lock = { lockDuration: 300, skipLockRenewal: true, skipStalledCheck: true }
    const dying = new Worker('orphans', hangs, { connection: connect(), ...lock })
    dying.on('error', () => {})
    const orphans = new Queue('orphans', { connection: connect() })
    await orphans.add('orphan', {})
    await taken.promise
    await dying.close(true)
    const heir = new Worker('orphans', work, { ...options, connection: connect() })
    heir.on('error', () => {})
    heir.on('completed', finished)
    await waitFor('a stalled job', () => done.has('orphan'))
    await Promise.all([heir.close(), orphans.close()])
  }

  return {
    async before() {
      await queue.upsertJobScheduler('ticks', { every: 100 }, { name: 'tick' })
      await round('first')
      await waitFor('ticks', () => (done.get('tick') ?? 0) >= 2)
    },
    async after() {
      const ticks = done.get('tick') ?? 0
      await round('second')
      await waitFor('more ticks', () => (done.get('tick') ?? 0) >= ticks + 2)
      await queue.removeJobScheduler('ticks')
      await stalled()
    },
    async end() {
      await Promise.all([...workers, queue, limited, flows].map(each => each.close()))
    },
  }
}
