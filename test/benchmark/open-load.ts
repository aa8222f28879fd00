/*
 * How long requests wait under an open load (`scheduled-load.ts`) while the server does something large at
 * the same time: nothing, a save, a full sync, a rewrite of the append only file. It also shows how long that
 * work takes, and how much processor time the main thread needs. A replica would take the second processor,
 * so the full sync goes to a socket that reads the payload and discards it.
 *
 * Each round starts new servers, so BGSAVE is the first snapshot of its process. All figures are medians of
 * the rounds. The control for a snapshot is another program at the lowest priority: it shows what the loss
 * of one processor costs on this machine. If the host steals more than 1 % of the time, p99 shows the host
 * and not the server.
 */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { encodeRequest, type RawClient } from '../support/raw-client.ts'
import { plain } from '../support/reply.ts'
import type { ServerProcess } from '../support/server-process.ts'
import { inTurn, startBoth, stopBoth } from './contestants.ts'
import { fullSync } from './full-sync.ts'
import { growing } from './growth.ts'
import type { Options } from './options.ts'
import { mainThreadTimes, rssBytes, stolenMs } from './process-usage.ts'
import { type During, keyOf, textOf, underLoad } from './scheduled-load.ts'
import { median, type Row, ratioGoal } from './table.ts'

const targetMs = 5
const busyTarget = 0.15
const pollMs = 100
const quietMs = 3000
const patienceMs = 120_000

interface Seen {
  times: number[]
  seconds: number
  /** Processor time of the main thread, as a share of one processor. */
  busy: number
  /** Time that the host has stolen, likewise. */
  stolen: number
  /** The largest growth of memory, as a share of the resident size. */
  growth: number
}

async function fill(server: ServerProcess, keys: number): Promise<void> {
  const client = await server.connect()
  const batch = 2000
  for (let from = 0; from < keys; from += batch) {
    const requests = Array.from({ length: Math.min(batch, keys - from) }, (_, i) =>
      encodeRequest(['SET', keyOf(from + i), textOf(from + i)]),
    )
    client.write(Buffer.concat(requests))
    for (const _ of requests) await client.next()
  }
  client.close()
}

/** Sends a command that begins a save or a rewrite, and waits until that has ended. */
async function complete(client: RawClient, ...words: string[]): Promise<void> {
  await client.send(...words)
  for (let waitedMs = 0; waitedMs < patienceMs; waitedMs += pollMs) {
    await sleep(pollMs)
    if (!String(plain(await client.send('INFO', 'persistence'))).includes('_in_progress:1')) return
  }
  throw new Error(`${words.join(' ')} did not end`)
}

async function watch(server: ServerProcess, during: During, work: () => Promise<void>): Promise<Seen> {
  await sleep(500)
  const rss = rssBytes(server.pid)
  const before = { ran: mainThreadTimes(server.pid).ran, stolen: stolenMs(), at: performance.now() }
  const { result: times, growth } = await growing(server, () => during(work))
  const ms = performance.now() - before.at
  const busy = (mainThreadTimes(server.pid).ran - before.ran) / ms
  const stolen = (stolenMs() - before.stolen) / ms
  return { times, seconds: ms / 1000, busy, stolen, growth: growth / rss }
}

/** Keeps one processor busy with a program that has nothing to do with the server. */
async function otherProgram(): Promise<void> {
  const args = [String(quietMs / 1000), 'nice', '-n', '19', 'sha256sum', '/dev/zero']
  await once(spawn('timeout', args, { stdio: 'ignore' }), 'exit')
}

const works = ['nothing else', 'another program', 'BGSAVE', 'a full sync', 'BGREWRITEAOF'] as const
type Work = (typeof works)[number]
type Course = Record<Work, Seen>

async function course(server: ServerProcess, keys: number): Promise<Course> {
  await fill(server, keys)
  const client = await server.connect()
  const seen = await underLoad(server.port, keys, async during => {
    const quiet = await watch(server, during, () => sleep(quietMs))
    const save = await watch(server, during, () => complete(client, 'BGSAVE'))
    const sync = await watch(server, during, () => fullSync(server))
    const other = await watch(server, during, otherProgram)
    // People rewrite a file that already exists.
    await complete(client, 'CONFIG', 'SET', 'appendonly', 'yes')
    const rewrite = await watch(server, during, () => complete(client, 'BGREWRITEAOF'))
    return {
      'nothing else': quiet,
      'another program': other,
      BGSAVE: save,
      'a full sync': sync,
      BGREWRITEAOF: rewrite,
    }
  })
  client.close()
  return seen
}

/** The times that these percentages of the requests do not exceed. */
export function percentiles(times: readonly number[], percents: readonly number[]): number[] {
  const sorted = Float64Array.from(times).sort()
  return percents.map(percent => sorted[Math.max(0, Math.ceil((sorted.length * percent) / 100) - 1)]!)
}

/** The medians of the rounds. */
function summary(courses: readonly Course[], work: Work) {
  const of = (figure: (seen: Seen) => number): number => median(courses.map(each => figure(each[work])))
  const waits = [50, 99, 99.9, 100].map(percent => of(({ times }) => percentiles(times, [percent])[0]!))
  const [seconds, busy, stolen] = [of(seen => seen.seconds), of(seen => seen.busy), of(seen => seen.stolen)]
  return {
    p99: waits[1]!,
    max: waits[3]!,
    busy,
    growth: of(seen => seen.growth),
    waited: `${waits.map(ms => ms.toFixed(2)).join(' / ')} ms`,
    spent: `${seconds.toFixed(1)} s, ${(busy * 100).toFixed(0)} %, ${(stolen * 100).toFixed(1)} %`,
  }
}

function rowsOf(work: Work, keys: number, redis: readonly Course[], holdfast: readonly Course[]): Row[] {
  const [theirs, ours] = [summary(redis, work), summary(holdfast, work)]
  const waited = {
    what: `GET p50/p99/p99.9/max during ${work}, ${keys / 1e6}M keys, open load`,
    redis: theirs.waited,
    holdfast: ours.waited,
    target: `p99 <= ${targetMs} ms`,
    met: ours.p99 <= targetMs,
  }
  const what = `${work}: time taken, main thread's share, stolen by the host`
  const spent = { what, redis: theirs.spent, holdfast: ours.spent, target: '' }
  if (work !== 'BGSAVE' && work !== 'a full sync') return [waited, spent]
  const [theirQuiet, ourQuiet] = [summary(redis, 'nothing else'), summary(holdfast, 'nothing else')]
  const atMost = (name: string, their: number, our: number, limit: number, unit: string): Row => ({
    what: `${work}: ${name}`,
    redis: `${their.toFixed(1)}${unit}`,
    holdfast: `${our.toFixed(1)}${unit}`,
    target: `<= ${limit}${unit}`,
    met: our <= limit,
  })
  return [
    waited,
    {
      what: `${work}: p99 beside Redis's`,
      redis: '',
      holdfast: '',
      ...ratioGoal(ours.p99 / theirs.p99, '<= 1x'),
    },
    atMost('p99 beside that without it', theirs.p99 / theirQuiet.p99, ours.p99 / ourQuiet.p99, 1.5, 'x'),
    atMost(
      'max above that without it',
      theirs.max - theirQuiet.max,
      ours.max - ourQuiet.max,
      targetMs,
      ' ms',
    ),
    atMost('memory growth', 100 * theirs.growth, 100 * ours.growth, 5, ' %'),
    { ...spent, target: `share <= ${busyTarget * 100} %`, met: ours.busy <= busyTarget },
  ]
}

export async function openLoad({ quick, rounds }: Options): Promise<Row[]> {
  const keys = quick ? 500_000 : 3_000_000
  const [redis, holdfast]: [Course[], Course[]] = [[], []]
  for (let round = 0; round < rounds; round++) {
    const both = await startBoth(['--repl-diskless-sync-delay', '0'])
    for (const server of inTurn(both, round)) {
      const courses = server === both.redis ? redis : holdfast
      courses.push(await course(server, keys))
    }
    await stopBoth(both)
  }
  return works.flatMap(work => rowsOf(work, keys, redis, holdfast))
}
