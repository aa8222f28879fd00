/*
 * The proxy's CPU time per request before shards without replicas. In the column of Redis is the proxy before one
 * server, whose bytes it passes undecoded; the control is a second such pair. Each lineup runs alone, because
 * thirty idle nodes take a processor.
 */
import { fixedSentinel } from '../support/fixed-sentinel.ts'
import preparePrograms, { program } from '../support/programs.ts'
import { type ServerProcess, startProxy, startServer, stopAll } from '../support/server-process.ts'
import { startCluster } from './cluster.ts'
import type { Options } from './options.ts'
import { redisBenchmark, type Throughput } from './redis-benchmark.ts'
import { median, type Row, ratioGoal } from './table.ts'

const LOADS = [1, 16].flatMap(pipeline => ['GET', 'SET'].map(command => ({ command, pipeline })))
const RELEASE = ['--pipeline-order', 'release']

async function beforeOneServer(): Promise<ServerProcess> {
  const { port } = await startServer('holdfast')
  return startProxy([await fixedSentinel(port)])
}

async function beforeShards(count: number, ...more: string[]): Promise<ServerProcess> {
  const [first] = await startCluster('holdfast', count, count, ['--warm-up', 'no'])
  const args = ['--shards', `127.0.0.1:${first!.port}`, ...more]
  return startServer('holdfast', { program: program('proxy'), args })
}

/** The medians for each of `LOADS`. */
async function measure(
  start: () => Promise<ServerProcess>,
  { quick, rounds }: Options,
): Promise<Throughput[]> {
  const results = LOADS.map((): Throughput[] => [])
  try {
    const proxy = await start()
    for (let round = 0; round <= rounds; round++) {
      for (const [at, { command, pipeline }] of LOADS.entries()) {
        const requests = (pipeline === 1 ? 40_000 : 120_000) / (quick ? 2 : 1)
        const load = { words: ['-t', command], requests, pipeline, keyspace: 10_000 }
        const result = await redisBenchmark(proxy, load)
        // The first round only warms up.
        if (round > 0) results[at]!.push(result)
      }
    }
  } finally {
    await stopAll()
  }
  return results.map(each => ({
    perSecond: median(each.map(({ perSecond }) => perSecond)),
    cpuUsPerRequest: median(each.map(({ cpuUsPerRequest }) => cpuUsPerRequest)),
  }))
}

export async function shards(options: Options): Promise<Row[]> {
  await preparePrograms()
  const lineups: [name: string, start: () => Promise<ServerProcess>, most: number | null][] = [
    ['3 shards', () => beforeShards(3), null],
    ['3 shards, pipeline-order release', () => beforeShards(3, ...RELEASE), 2.5],
    ['the control', beforeOneServer, null],
  ]
  if (!options.quick)
    lineups.push(['30 shards, pipeline-order release', () => beforeShards(30, ...RELEASE), 8])
  const shown = ({ cpuUsPerRequest, perSecond }: Throughput) =>
    `${cpuUsPerRequest.toFixed(2)} µs, ${Math.round(perSecond).toLocaleString('en')}/s`
  const one = await measure(beforeOneServer, options)
  const rows: Row[] = []
  for (const [name, start, most] of lineups) {
    for (const [at, result] of (await measure(start, options)).entries()) {
      const ratio = result.cpuUsPerRequest / one[at]!.cpuUsPerRequest
      rows.push({
        what: `${name}: the proxy's CPU time for ${LOADS[at]!.command}, pipeline ${LOADS[at]!.pipeline}`,
        redis: `${shown(one[at]!)} (one server)`,
        holdfast: shown(result),
        ...(most === null ? { ratio, target: '' } : ratioGoal(ratio, `<= ${most}x`)),
      })
    }
  }
  return rows
}
