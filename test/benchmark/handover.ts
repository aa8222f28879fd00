/*
 * SENTINEL FAILOVER of a healthy primary under the load of clients that ask the sentinels, and the parts of
 * the time without writes. Servers and clients log in milliseconds of the same clock.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { until } from '../support/appliance.ts'
import type { Maker, ServerProcess } from '../support/server-process.ts'
import { type Appliance, build, primaryAt } from './failover.ts'
import type { Options } from './options.ts'
import { median, type Row } from './table.ts'

const name = 'mymaster'
const clients = 3
/** Writes in flight per client. */
const width = 50
const targetMs = 50
const perRound = 3

/** Wall-clock ms. */
interface Course {
  /** When the old primary paused writes, and when the replica had all data; 0 for servers that do neither. */
  paused: number
  caughtUp: number
  promoted: number
  /** When the first connection to the old primary was closed. */
  told: number
  /** The last write that the old primary confirmed, and the first that the new one confirmed. */
  last: number
  first: number
}

/** Clients that write all the time and reconnect without a delay. */
class Load {
  readonly clients: Redis[]
  /** Times of the confirmed writes, and of the first connection that was closed since `forget`. */
  confirmed: number[] = []
  closedAt = 0
  private ended = false

  constructor({ sentinels }: Appliance) {
    const options = { name, sentinels: sentinels.map(({ port }) => ({ host: '127.0.0.1', port })) }
    const retryStrategy = (times: number) => Math.min((times - 1) * 10, 1000)
    this.clients = Array.from({ length: clients }, () => new Redis({ ...options, retryStrategy }))
    for (const client of this.clients) {
      client.on('error', () => {})
      client.on('close', () => {
        this.closedAt ||= Date.now()
      })
      for (let lane = 0; lane < width; lane++) void this.write(client, `key:${lane}`)
    }
  }

  private async write(client: Redis, key: string): Promise<void> {
    while (!this.ended) {
      await client.set(key, 'value').then(
        () => this.confirmed.push(Date.now()),
        () => sleep(5),
      )
    }
  }

  forget(): void {
    this.confirmed = []
    this.closedAt = 0
  }

  stop(): void {
    this.ended = true
    for (const client of this.clients) client.disconnect()
  }
}

/** When a server last logged such a line, wall-clock ms. */
function logged(server: ServerProcess, words: string): number {
  const line = server.output.split('\n').findLast(each => each.includes(words)) ?? ''
  const [, date, ms] = /(\d+ \w{3} \d{4} \d\d:\d\d:\d\d)\.(\d{3}) /.exec(line) ?? []
  if (date === undefined && server.maker === 'holdfast')
    throw new Error(`the log has no line with '${words}'`)
  return date === undefined ? 0 : Date.parse(date) + Number(ms)
}

async function handOverOnce(appliance: Appliance, load: Load): Promise<Course> {
  const servers = [appliance.primary, ...appliance.replicas]
  const [sentinel] = appliance.sentinels as [ServerProcess]
  const port = async () => Number((await primaryAt(sentinel)).get('port'))
  const old = servers.find(({ port }) => port === appliance.primary.port)!
  load.forget()
  await sleep(500)
  await sentinel.send('SENTINEL', 'FAILOVER', name)
  await until('another primary', async () => (await port()) !== old.port)
  await sleep(500)
  const now = await port()
  const promoted = servers.find(server => server.port === now)!
  appliance.primary = promoted
  appliance.replicas = servers.filter(server => server !== promoted)
  const times = load.confirmed
  const at = times.reduce(
    (most, time, i) => (time - (times[i - 1] ?? time) > gapAt(times, most) ? i : most),
    0,
  )
  return {
    paused: logged(old, 'FAILOVER requested to'),
    caughtUp: logged(old, 'is synced, failing over'),
    promoted: logged(promoted, 'MASTER MODE enabled'),
    told: load.closedAt,
    last: times[at - 1] ?? 0,
    first: times[at] ?? 0,
  }
}

function gapAt(times: readonly number[], at: number): number {
  return at === 0 ? 0 : times[at]! - times[at - 1]!
}

/** Now the sentinel's failover has ended, and all servers follow the new primary. */
async function settled({ sentinels, replicas }: Appliance): Promise<void> {
  const wanted = String(replicas.length)
  for (const sentinel of sentinels) {
    await until('the failover is over', async () => {
      const master = await primaryAt(sentinel)
      return master.get('flags') === 'master' && master.get('num-slaves') === wanted
    })
  }
  await sleep(1500)
}

async function courses(maker: Maker, count: number): Promise<Course[]> {
  const appliance = await build(maker)
  await sleep(2000)
  const load = new Load(appliance)
  const found: Course[] = []
  for (let at = 0; at < count; at++) {
    found.push(await handOverOnce(appliance, load))
    await settled(appliance)
  }
  load.stop()
  const { primary, replicas, sentinels } = appliance
  await Promise.all([primary, ...replicas, ...sentinels].map(server => server.stop()))
  return found
}

export async function handover({ rounds }: Options): Promise<Row[]> {
  const redis = await courses('redis', rounds * perRound)
  const holdfast = await courses('holdfast', rounds * perRound)
  const show = (times: number[]) => `${median(times)} ms (max ${Math.max(...times)})`
  const row = (what: string, read: (course: Course) => number): Row => ({
    what: `planned handover under load: ${what}`,
    redis: '',
    holdfast: show(holdfast.map(read)),
    target: '',
  })
  const silence = ({ first, last }: Course) => first - last
  const times = holdfast.map(silence)
  return [
    {
      ...row('clients write nothing', silence),
      redis: show(redis.map(silence)),
      target: `<= ${targetMs} ms`,
      met: median(times) <= targetMs,
    },
    row('of it, until writes pause', course => course.paused - course.last),
    row('until the replica has everything', course => course.caughtUp - course.paused),
    row('until it is the primary', course => course.promoted - course.caughtUp),
    row('until the old one closes its clients', course => course.told - course.promoted),
    row('until the first write there', course => course.first - course.told),
  ]
}
