/*
 * A start: how long the process takes until it reports that it is ready, how long its first client waits, and
 * how much resident memory it has some seconds later. Other processes on a busy machine prolong a start; the
 * time in which the main thread had no processor is shown, and does not count against the goal.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ServerProcess } from '../support/server-process.ts'
import { mib } from './growth.ts'
import { mainThreadTimes, rssBytes } from './process-usage.ts'
import { median, type Row } from './table.ts'

const goal = { ms: 200, mib: 70 }
/** By then the warm-up has ended, and its memory has been released. */
const idleMs = 3000

interface Start {
  ms: number
  queuedMs: number
  getMs: number
  rss: number
}

async function measure(start: () => Promise<ServerProcess>): Promise<Start> {
  const server = await start()
  const queuedMs = mainThreadTimes(server.pid).queued
  const client = await server.connect()
  const asked = performance.now()
  await client.send('GET', 'none')
  const getMs = performance.now() - asked
  client.close()
  const said = /(\d+ \w+ \d+ [\d:.]+) \* Ready to accept connections/.exec(server.output)
  const ms = Date.parse(said?.[1] ?? '') - server.spawnedAt
  await sleep(idleMs)
  const rss = rssBytes(server.pid)
  await server.stop()
  return { ms, queuedMs, getMs, rss }
}

async function medians(start: () => Promise<ServerProcess>, rounds: number): Promise<Start> {
  const all: Start[] = []
  for (let round = 0; round < rounds; round++) all.push(await measure(start))
  const of = (name: keyof Start) => median(all.map(each => each[name]))
  return { ms: of('ms'), queuedMs: of('queuedMs'), getMs: of('getMs'), rss: of('rss') }
}

/** Measures how long each server takes to start. */
export async function starts(
  startRedis: () => Promise<ServerProcess>,
  startHoldfast: () => Promise<ServerProcess>,
  rounds: number,
): Promise<Row[]> {
  const redis = await medians(startRedis, rounds)
  const holdfast = await medians(startHoldfast, rounds)
  const time = ({ ms, queuedMs }: Start) => `${ms} ms, ${queuedMs.toFixed(0)} without a processor`
  return [
    {
      what: `start of a server until it serves, median of ${rounds}`,
      redis: time(redis),
      holdfast: time(holdfast),
      target: `<= ${goal.ms} ms`,
      met: holdfast.ms - holdfast.queuedMs <= goal.ms,
    },
    {
      what: 'a GET at once',
      redis: `${redis.getMs.toFixed(1)} ms`,
      holdfast: `${holdfast.getMs.toFixed(1)} ms`,
      target: '',
    },
    {
      what: `resident memory ${idleMs / 1000} s later`,
      redis: mib(redis.rss),
      holdfast: mib(holdfast.rss),
      target: `<= ${goal.mib} MiB`,
      met: holdfast.rss <= goal.mib * 1024 * 1024,
    },
  ]
}
