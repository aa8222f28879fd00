/*
 * The proxy beside HAProxy in TCP mode with one thread, in front of the same appliance with quorum writes.
 * HAProxy's connections are ordinary ones, so the primary's difference is the price of exactly once.
 */
import type * as library from '../../cli/library/api.d.ts'
import { freePort } from '../support/free-port.ts'
import { startHaproxy } from '../support/haproxy.ts'
import preparePrograms from '../support/programs.ts'
import { cacheLoad } from './cache-load.ts'
import type { Options } from './options.ts'
import { cpuTimes, cpuTimesSince } from './process-usage.ts'
import { type Load, redisBenchmark } from './redis-benchmark.ts'
import { median, type Row, ratioGoal } from './table.ts'

/** CPU time per request, in microseconds. */
type Cost = Record<'proxy' | 'primary', number>

async function measure(proxy: { port: number; pid: number }, primaryPid: number, load: Load): Promise<Cost> {
  const [ofProxy, ofPrimary] = [cpuTimes(proxy.pid), cpuTimes(primaryPid)]
  await redisBenchmark(proxy, load)
  return {
    proxy: cpuTimesSince(proxy.pid, ofProxy).allUs / load.requests,
    primary: cpuTimesSince(primaryPid, ofPrimary).allUs / load.requests,
  }
}

function row(what: string, whose: keyof Cost, rounds: readonly Cost[][], target: string): Row {
  const us = (at: number) => `${median(rounds.map(pair => pair[at]![whose])).toFixed(2)} µs`
  return {
    what: `${what}: the ${whose}'s CPU time per request`,
    redis: `${us(0)} (${whose === 'primary' ? 'Holdfast behind ' : ''}HAProxy)`,
    holdfast: us(1),
    ...ratioGoal(median(rounds.map(([theirs, ours]) => ours![whose] / theirs![whose])), target),
  }
}

export async function proxy({ rounds, quick }: Options): Promise<Row[]> {
  await preparePrograms()
  const { startAppliance }: typeof library = await import('holdfast')
  // No snapshot may fall into one side's turn.
  const config = { save: '', 'auto-aof-rewrite-percentage': 0 }
  await using appliance = await startAppliance({
    password: '',
    quorumWrites: 'receipt',
    downAfterMs: 60_000,
    config,
  })
  const [primary, port] = [await appliance.primary(), await freePort()]
  using haproxy = await startHaproxy(
    port,
    `listen bench\n  bind 127.0.0.1:${port}\n  server primary 127.0.0.1:${primary.port}`,
  )
  const ours = { port: appliance.proxy.port, pid: appliance.proxy.pid! }
  const rows: Row[] = []
  for (const pipeline of [1, 16]) {
    for (const command of ['SET', 'GET']) {
      const requests = (pipeline === 1 ? 100_000 : 600_000) / (quick ? 4 : 1)
      const load = { words: ['-t', command], requests, pipeline, keyspace: 10_000 }
      const pairs: Cost[][] = []
      for (let round = 0; round <= rounds; round++)
        pairs.push([await measure(haproxy, primary.pid!, load), await measure(ours, primary.pid!, load)])
      // The first round only warms up.
      const [what, counted] = [`${command}, pipeline ${pipeline}`, pairs.slice(1)]
      rows.push(row(what, 'proxy', counted, '<= 1.5x'), row(what, 'primary', counted, '<= 1.15x'))
    }
  }
  const requests = quick ? 10_000 : 50_000
  const [plain, recorded] = [await cacheLoad(port, requests), await cacheLoad(ours.port, requests)]
  const most = 1 + 200 / plain.logBytes
  rows.push({
    what: 'ioredis, 95 % reads of 20 KB: bytes of log per request',
    redis: `${plain.logBytes.toFixed(1)} (Holdfast behind HAProxy)`,
    holdfast: recorded.logBytes.toFixed(1),
    ...ratioGoal(recorded.logBytes / plain.logBytes, `<= ${most.toFixed(0)}x`),
  })
  return rows
}
