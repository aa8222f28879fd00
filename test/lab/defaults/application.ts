// The applications in Node; see applications.ts.
import { appendFileSync, existsSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { createClient } from 'redis'

const name = process.argv[2]
const { HURRY, JOURNAL, REDIS_URL: url, STOP } = process.env
const note = (...words: unknown[]) => appendFileSync(JOURNAL, `${words.join(' ')}\n`)
const redis = name === 'ioredis' ? new Redis(url) : createClient({ url })
let jobs = 0

async function work(): Promise<void> {
  while (!existsSync(STOP)) {
    const n = ++jobs
    const words = n % 2 === 1 ? ['INCR', `${name}:count`] : ['RPUSH', `${name}:list`, `${n}`]
    await (redis instanceof Redis ? redis.call(...words) : redis.sendCommand(words)).then(
      reply => note('accepted', n, reply),
      error => note('error', n, error),
    )
    if (!existsSync(HURRY)) await sleep(200)
  }
}

redis.on('error', () => {})
if (!(redis instanceof Redis)) await redis.connect()
await Promise.all(Array.from({ length: 8 }, work))
process.exit()
