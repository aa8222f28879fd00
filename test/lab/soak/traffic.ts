/*
 * The applications of the soak, which know only the proxy's address. Each checks every reply. None repeats a
 * request, since the proxy is to hide all faults; only a subscriber may lose its connection.
 */
import { randomBytes, randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { MESSAGE_BYTES_MAX } from '../../../server/log/message-log.ts'
import { type Arg, RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { proxyPort } from '../appliance/up.ts'
import { now, until } from '../clock.ts'

const cachedKeys = 20_000
const sizes = [20, 100, 300, 1000, 3000, 10_000, 45_000]
/** So that compression does not empty the files. */
const noise = randomBytes(1 << 22).toString('latin1')
const ballast = Buffer.alloc(1 << 18)
const push = "return redis.call('RPUSH', KEYS[1], ARGV[1])"

/** What a short connection holds when it leaves. The names are new each time, so forgotten ones add up. */
const lastWords = [
  'QUIT',
  'CLIENT SETNAME #',
  'SUBSCRIBE #',
  'PSUBSCRIBE #*',
  'BLPOP # 0',
  'XREAD BLOCK 0 STREAMS # $',
  'WATCH #\r\nMULTI\r\nINCR visits',
  'HELLO 3\r\nCLIENT TRACKING ON BCAST PREFIX #',
]

const connect = () => RawClient.connect({ port: proxyPort, patienceMs: 60_000 })

function payload(n: number): string {
  const start = (n * 50_021) % noise.length
  return `${n} ${noise.slice(start, start + sizes[n % sizes.length])}`
}

async function ask(client: RawClient, ...requests: Arg[][]): Promise<unknown[]> {
  const replies = (await client.pipeline(requests)).map(plain)
  for (const reply of replies) if (reply instanceof Error) throw reply
  return replies
}

function demand(found: unknown, due: string | number): void {
  const brief = (value: unknown) => JSON.stringify(String(value).slice(0, 20))
  if (String(found) !== String(due)) throw new Error(`${brief(found)} came in place of ${brief(due)}`)
}

export class Traffic {
  readonly counts = {
    'cache hits': 0,
    'cache misses': 0,
    'jobs of the list': 0,
    'jobs of the stream': 0,
    messages: 0,
    'closed subscribers': 0,
    'short connections': 0,
  }
  /** Of each application's steps, ms, since they were last taken away. */
  readonly latencies = new Map<string, number[]>()
  private readonly rate: number
  /** The last number that each application had acknowledged, and that each receiver got. */
  private readonly sent = new Map<string, number>()
  private readonly received = new Map<string, number>()
  private failure: Error | undefined

  /** @param rate steps a second, of all applications together */
  constructor(rate: number) {
    this.rate = rate
    for (const name of ['cache', 'list', 'stream', 'messages', 'visits'] as const)
      this[name]().catch(error => {
        this.failure ??= new Error(`${name}: ${error.message}`)
      })
  }

  /** Waits until each application has made a step, and all that was sent before has arrived. */
  async check(): Promise<void> {
    const before = new Map(this.sent)
    await until(() => {
      if (this.failure) throw this.failure
      for (const [name, n] of [...this.sent, ...this.received])
        if (n <= (before.get(name.split(' ')[0]) ?? 0)) return `${name} is still at number ${n}`
      return undefined
    })
  }

  /** Steps that a fault has delayed are not made up for. */
  private async pace(name: string, share: number, step: (n: number) => Promise<unknown>): Promise<void> {
    const latencies: number[] = []
    this.latencies.set(name, latencies)
    const intervalMs = 1000 / (share * this.rate)
    for (let n = 1, due = now(); ; n++) {
      this.sent.set(name, n - 1)
      due = Math.max(due + intervalMs, now() - 100)
      if (due > now()) await sleep(Math.max(1, due - now()))
      const began = now()
      await step(n)
      latencies.push(now() - began)
    }
  }

  /** A key is gone, or has its last value. Only these keys expire, so only they are evicted. */
  private async cache(): Promise<void> {
    const client = await connect()
    const versions = new Uint32Array(cachedKeys)
    await this.pace('cache', 0.5, async n => {
      const at = randomInt(cachedKeys)
      const key = `cache:${at}`
      const [value] = await ask(client, ['GET', key], ['SET', key, payload(n), 'EX', n % 10 ? 86_400 : 5])
      if (value !== null) demand(value, payload(versions[at]))
      this.counts[value === null ? 'cache misses' : 'cache hits']++
      versions[at] = n
    })
  }

  /** With one worker, each job runs once exactly if the numbers come in order. */
  private async work(queue: 'list' | 'stream', take: (worker: RawClient) => Promise<unknown>): Promise<void> {
    const worker = await connect()
    for (let n = 1; ; n++) {
      this.received.set(`${queue} (worker)`, n - 1)
      demand(await take(worker), payload(n))
      this.counts[`jobs of the ${queue}`]++
    }
  }

  private async list(): Promise<void> {
    const client = await connect()
    await Promise.all([
      this.pace('list', 0.1, n => ask(client, ['EVAL', push, 1, 'list', payload(n)])),
      this.work('list', async worker => (await ask(worker, ['BLPOP', 'list', 0])).flat()[1]),
    ])
  }

  private async stream(): Promise<void> {
    const client = await connect()
    await ask(client, ['XGROUP', 'CREATE', 'stream', 'workers', 0, 'MKSTREAM'])
    const read = 'XREADGROUP GROUP workers one COUNT 1 BLOCK 0 STREAMS stream >'.split(' ')
    await Promise.all([
      this.pace('stream', 0.1, n => ask(client, ['XADD', 'stream', '*', 'job', payload(n)])),
      this.work('stream', async worker => {
        const [, id, , job] = (await ask(worker, read)).flat(5) as string[]
        const finish = [['MULTI'], ['XACK', 'stream', 'workers', id], ['XDEL', 'stream', id], ['EXEC']]
        demand((await ask(worker, ...finish)).at(-1), '1,1')
        return job
      }),
    ])
  }

  /**
   * Servers keep the latest messages, which looks like a leak until their room is full. So ballast fills it
   * at the start, and the others are small, for a server that begins anew after a full sync.
   */
  private async messages(): Promise<void> {
    const client = await connect()
    const publish = async (n: number) => {
      if (n * ballast.length <= MESSAGE_BYTES_MAX) await ask(client, ['PUBLISH', 'unheard', ballast])
      await ask(client, ['PUBLISH', 'news', n])
    }
    await Promise.all([
      this.pace('messages', 0.1, publish),
      this.listen('SUBSCRIBE', 'news'),
      this.listen('PSUBSCRIBE', 'new*'),
    ])
  }

  private async listen(command: string, channel: string): Promise<void> {
    for (; ; this.counts['closed subscribers']++) {
      const client = await connect()
      await ask(client, [command, channel])
      const unlessClosed = (error: Error) => (client.closed ? undefined : Promise.reject(error))
      for (let n = 0; ; n++) {
        const reply = await client.next().catch(unlessClosed)
        if (reply === undefined) break
        const message = (plain(reply) as string[]).at(-1)!
        n ||= Number(message)
        demand(message, n)
        this.received.set(`messages (${command})`, n)
        this.counts.messages++
      }
    }
  }

  private visits(): Promise<void> {
    return this.pace('visits', 0.2, async n => {
      const client = await connect()
      demand(await ask(client, ['INCR', 'visits']), n)
      client.write(`${lastWords[n % lastWords.length].replace('#', `visitor:${n}`)}\r\n`)
      setTimeout(() => (n % 3 || client.closed ? client.close() : client.socket.resetAndDestroy()), 20)
      this.counts['short connections']++
    })
  }
}
