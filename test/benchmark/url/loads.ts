// The rows that every deployment takes part in. Each yields its figures for one round.
import { setTimeout as sleep } from 'node:timers/promises'
import { RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { familyCpuUs, pssBytes } from '../process-usage.ts'
import { type Load, redisBenchmark } from '../redis-benchmark.ts'
import { type Deployment, kinds } from './deployments.ts'
import { pace } from './pace.ts'

/** By their names, with units. */
export type Figures = Record<string, number>

/** @param seconds about how long the measured load lasts */
export type Measure = (deployment: Deployment, seconds: number) => Promise<Figures>

/** Sends so many requests, and returns their rate. */
type Send = (requests: number) => Promise<number>
type Shape = Omit<Load, 'requests' | 'words'>

const sum = (numbers: number[]) => numbers.reduce((a, b) => a + b, 0)
const byKind = ({ pids }: Deployment, read: (pid: number) => number) =>
  kinds.map(kind => sum(pids[kind].map(read)))

function split(name: string, parts: number[], divisor: number): Figures {
  const ofKinds = kinds.map((kind, at) => [`${name}: ${kind}`, parts[at]! / divisor])
  return { [name]: sum(parts) / divisor, ...Object.fromEntries(ofKinds) }
}

function cpuMeter(deployment: Deployment): () => number[] {
  const before = byKind(deployment, familyCpuUs)
  return () => byKind(deployment, familyCpuUs).map((us, at) => us - before[at]!)
}

async function demandSamePrimary({ primaryPort }: Deployment): Promise<void> {
  const client = await RawClient.connect({ port: primaryPort })
  const role = String(plain(await client.send('ROLE')))
  client.close()
  if (!role.startsWith('master')) throw new Error('the primary has changed')
}

/** Four processes compile during the warm-up. It also finds the number of requests for the measurement. */
async function underLoad(deployment: Deployment, seconds: number, least: number, send: Send) {
  let rate = 0
  const lasting = (time: number) => least * Math.max(1, Math.round((rate * time) / least))
  for (const end = performance.now() + seconds * 3000; performance.now() < end; )
    rate = await send(lasting(seconds / 3))
  const requests = lasting(seconds)
  const used = cpuMeter(deployment)
  rate = await send(requests)
  const figures: Figures = { 'requests/s': rate, ...split('CPU, µs', used(), requests) }
  await demandSamePrimary(deployment)
  return figures
}

function benchmark(command: 'SET' | 'GET', shape: Shape): Measure {
  return async (deployment, seconds) => {
    const server = { port: deployment.port, pid: deployment.pids.primary[0]! }
    if (command === 'GET') await fill(deployment, shape)
    const send: Send = async requests =>
      (await redisBenchmark(server, { ...shape, words: ['-t', command], requests })).perSecond
    return underLoad(deployment, seconds, 500 * shape.pipeline, send)
  }
}

/** Every key that redis-benchmark may ask for. */
async function fill({ port }: Deployment, { keyspace = 0, valueBytes = 0 }: Shape): Promise<void> {
  const client = await RawClient.connect({ port })
  const value = Buffer.alloc(valueBytes, 'x')
  const key = (at: number) => `key:${String(at).padStart(12, '0')}`
  await write(
    client,
    Array.from({ length: keyspace }, (_, at) => ['SET', key(at), value]),
  )
  client.close()
}

async function write(client: RawClient, requests: Parameters<RawClient['pipeline']>[0]): Promise<void> {
  for (const reply of await client.pipeline(requests)) if (reply.kind === 'error') throw new Error(reply.text)
}

const loneWriter: Measure = async (deployment, seconds) => {
  const client = await RawClient.connect({ port: deployment.port })
  const step = [['SET', 'lone', 'x'.repeat(64)], ...(deployment.confirmsWrites ? [] : [['WAIT', 1, 0]])]
  return underLoad(deployment, seconds, 100, async requests => {
    const start = performance.now()
    for (let sent = 0; sent < requests; sent++) await write(client, step)
    return (requests * 1000) / (performance.now() - start)
  }).finally(() => client.close())
}

function againstDirect(measure: Measure): Measure {
  return async (deployment, seconds) => {
    const through = await measure(deployment, seconds)
    const direct = await measure({ ...deployment, port: deployment.primaryPort }, seconds)
    const name = 'CPU, µs: primary'
    return { ...through, "the primary's CPU, to that of a direct request": through[name]! / direct[name]! }
  }
}

const atRest: Measure = async (deployment, seconds) => {
  await sleep(seconds * 8000)
  const [start, used] = [performance.now(), cpuMeter(deployment)]
  await sleep(seconds * 5000)
  return {
    ...split('CPU, % of a core', used(), (performance.now() - start) * 10),
    ...split('memory, MB', byKind(deployment, pssBytes), 1e6),
  }
}

const small: Shape = { pipeline: 1, keyspace: 10_000, valueBytes: 64 }
const large: Shape = { pipeline: 1, keyspace: 200, valueBytes: 50_000 }

export const paced: Measure = async (deployment, seconds) => {
  const run = (length: number) => pace(deployment.port, length, small.keyspace!, small.valueBytes!)
  await fill(deployment, small)
  await run(8 * seconds)
  const used = cpuMeter(deployment)
  const times = await run(2 * seconds)
  const cpu = split('CPU, µs', used(), times.length)
  await demandSamePrimary(deployment)
  const at = (share: number) => times[Math.floor(share * times.length)]!
  return { ...cpu, 'p50, ms': at(0.5), 'p99, ms': at(0.99) }
}

/** In the order of a round: the large writes come last, because they leave rewrites and backups running. */
export const loads: Record<string, Measure> = {
  rest: atRest,
  'get-p1': againstDirect(benchmark('GET', small)),
  'get-p16': benchmark('GET', { ...small, pipeline: 16 }),
  'set-p1': againstDirect(benchmark('SET', small)),
  'lone-writer': loneWriter,
  paced,
  'set-p16': benchmark('SET', { ...small, pipeline: 16 }),
  'get-50kb': benchmark('GET', large),
  'set-50kb': benchmark('SET', large),
}
