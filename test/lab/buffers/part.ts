// The part `buffers` of the lab: shapes of load against a cache that is two thirds full. It returns its complaints.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { slotOfName } from '../../../shared/bytes/key-slot.ts'
import { privateBytes } from '../../benchmark/process-usage.ts'
import { type Deployment, startUp, startValkey } from '../../benchmark/url/deployments.ts'
import { Connection } from '../appliance/connection.ts'
import type { Options } from '../options.ts'
import { startTable } from '../recovery/parts.ts'
import { whole } from '../report.ts'
import { type Outcome, sendLoad } from './crowd.ts'
import { hotKeys, type Shape, shapes, spread } from './shapes.ts'

const cli = join(import.meta.dirname, '../../../dist/cli/main.js')
const VALUE = Buffer.alloc(10_000, 'k')
/** The chart's limit. */
const PROXY_MIB = 1024
/** What docs/memory.md allows the one server of a shard that writes the backups. */
const ARCHIVER_MIB = 64

interface Result extends Outcome {
  keptPercent: number
  /** The key that the load reads was not evicted, so the server has done all the work. */
  isWhole: boolean
  /** Without `ARCHIVER_MIB`. */
  serverMiB: number
  proxyMiB: number
}

async function measure(
  deployment: Deployment,
  port: number,
  shape: Shape,
  perShard: number,
): Promise<Result> {
  const { pids, primaryPort } = deployment
  const isCluster = pids.primary.length > 1
  const [count, hot] = [perShard * pids.primary.length, isCluster ? hotKeys : ['hot']]
  const admin = new Connection('127.0.0.1', isCluster ? port : primaryPort, 60_000)
  // A write to another shard would wait for the one before it.
  const keys = Array.from({ length: count }, (_, i) => `key:${i}`).sort(
    (a, b) => slotOfName(a) - slotOfName(b),
  )
  const kept = async () => Number(await admin.demand('EXISTS', ...keys))
  await admin.askAll([
    ['DEL', ...hot],
    ['SET', 'short', 1],
    ...hot.map(key => shape.setup?.with(1, key) ?? ['PING']),
  ])
  // If the buffers of the last load still displace keys, those count as evicted.
  for (let tries = 0; tries < 3 && (await kept()) < count; tries++) {
    for (const some of Object.values(Object.groupBy(keys, (_, i) => i >> 6)))
      await admin.askAll([...some!.map(key => ['SET', key, VALUE]), ['WAIT', 2, 0]])
  }
  // The clients of the last load are still leaving.
  await sleep(300)
  const peaks = { serverMiB: 0, proxyMiB: 0 }
  const mebibytes = (pid: number) => privateBytes(pid) / 2 ** 20
  const sample = () => {
    const replicas = pids.replicas.map(mebibytes).sort((a, b) => b - a)
    const counted = replicas.map((size, at) => (at < pids.primary.length ? size - ARCHIVER_MIB : size))
    peaks.serverMiB = Math.max(peaks.serverMiB, ...pids.primary.map(mebibytes), ...counted)
    peaks.proxyMiB = Math.max(peaks.proxyMiB, ...pids.proxy.map(mebibytes))
  }
  const timer = setInterval(sample, 20)
  const outcome = await sendLoad(port, isCluster ? spread(shape) : shape.crowds).finally(() =>
    clearInterval(timer),
  )
  sample()
  const keptPercent = (100 * (await kept())) / count
  const isWhole = shape.setup === undefined || (await admin.demand('EXISTS', ...hot)) === hot.length
  admin.close()
  return { ...outcome, ...peaks, isWhole, keptPercent }
}

/** The median of the times, and the worst of all else. */
function summary(results: Result[]): Result {
  const sorted = (name: Exclude<keyof Result, 'isWhole'>) =>
    results.map(each => each[name]).sort((a, b) => a - b)
  return {
    ms: sorted('ms')[results.length >> 1],
    bystanderMs: sorted('bystanderMs')[results.length >> 1],
    keptPercent: sorted('keptPercent')[0],
    isWhole: results.every(({ isWhole }) => isWhole),
    errors: sorted('errors').at(-1)!,
    serverMiB: sorted('serverMiB').at(-1)!,
    proxyMiB: sorted('proxyMiB').at(-1)!,
  }
}

export async function runBuffers(options: Options): Promise<string[]> {
  const { counts, megabytes, rounds, shapeNames } = options
  const isCluster = options.deployment === 'cluster'
  const [maxmemory, policy] = [`${megabytes}mb`, 'allkeys-lru']
  // The buffer is as the chart computes it, and the bound that of docs/memory.md behind a proxy.
  const backupMiB = Math.min(128, Math.max(8, megabytes >> 3))
  const boundMiB = 1.15 * megabytes + 176 + 64
  const mode = counts.has('async') && !counts.has('quorum') ? ['--quorum-writes', 'no'] : []
  await using ours = await startUp(
    cli,
    '--maxmemory',
    maxmemory,
    '--set',
    `maxmemory-policy=${policy}`,
    ...['--set', `backup-buffer-size=${backupMiB}mb`],
    ...mode,
    ...(isCluster ? ['--shards', '3'] : []),
  )
  await using theirs = counts.has('valkey') ? await startValkey(4000) : undefined
  const ways: [string, Deployment, number][] = [['URL', ours, ours.port]]
  if (!isCluster) ways.unshift(['direct', ours, ours.primaryPort])
  if (theirs !== undefined) {
    const admin = new Connection('127.0.0.1', theirs.primaryPort)
    await admin.demand(
      'CONFIG',
      'SET',
      'maxmemory',
      maxmemory,
      'maxmemory-policy',
      policy,
      'repl-backlog-size',
      '1mb',
    )
    admin.close()
    ways.push(['Valkey', theirs, theirs.port])
  }
  const print = startTable(`maxmemory ${maxmemory}; a server may take ${whole(boundMiB)} MiB`, [
    ...['shape'.padEnd(20), 'way', 'keys %', 'errors', 'server MiB', 'proxy MiB'],
    ...['bystander ms', 'ms', '/ Valkey'],
  ])
  const complaints: string[] = []
  for (const [name, times] of shapeNames.flatMap(name => [1, 10].map(times => [name, times] as const))) {
    const [shape, title] = [shapes[name](times), `${name} x${times}`]
    const series = ways.map((): Result[] => [])
    for (let round = 0; round < Math.max(1, rounds); round++) {
      for (const [i, [, deployment, port]] of ways.entries())
        series[i].push(await measure(deployment, port, shape, Math.floor(62.5 * megabytes)))
    }
    const results = series.map(summary)
    const peer = results.at(2)
    for (const [i, { bystanderMs, errors, keptPercent, ms, proxyMiB, serverMiB }] of results.entries()) {
      const [way] = ways[i]
      const ratio = peer?.errors === 0 && peer.isWhole ? ms / peer.ms : 0
      const figures = [keptPercent, errors, serverMiB, proxyMiB, bystanderMs, ms].map(whole)
      print([title, way, ...figures, ratio > 0 ? ratio.toFixed(1) : ''])
      const faults = [
        keptPercent < 99 && 'keys were evicted',
        errors > 0 && 'clients got errors',
        (serverMiB > boundMiB || proxyMiB > PROXY_MIB) && 'memory exceeded its bound',
        way === 'URL' && ratio > 2 && "it took more than twice Valkey's time",
      ].filter(Boolean)
      if (way !== 'Valkey' && faults.length > 0) complaints.push(`${title}, ${way}: ${faults.join('; ')}.`)
    }
  }
  return complaints
}
