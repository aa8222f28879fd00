// The rows that every deployment takes part in.
import { setTimeout as sleep } from 'node:timers/promises'
import { encodeRequest, RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { familyCpuUs, pssBytes } from '../process-usage.ts'
import { type Load, redisBenchmark } from '../redis-benchmark.ts'
import { follow, type Schedule } from '../schedule.ts'
import { Application } from './application.ts'
import { type Deployment, kinds } from './deployments.ts'
import { pace } from './pace.ts'
import type { Shape as Operations } from './shapes.ts'

/** By their names, with units. */
export type Figures = Record<string, number>

/** Runs the load for about so long, and returns its figures. */
export type Round = ((seconds: number) => Promise<Figures>) & Partial<Disposable>

/** Prepares a deployment for the rounds of a row. */
export type Row = (deployment: Deployment) => Promise<Round>

/** Sends so many requests, and returns their rate. */
type Send = (requests: number) => Promise<number>
type Shape = Omit<Load, 'requests' | 'words'>

const QUIET_MS = 30
const QUIET_LOOKS_MAX = 100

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

/** Waits for the work that a load has left, such as a rewrite, so that it counts for that load. */
async function untilQuiet(deployment: Deployment): Promise<void> {
  const busyUs = () => sum(byKind(deployment, familyCpuUs))
  for (let looks = 0, before = busyUs(); looks < QUIET_LOOKS_MAX; looks++) {
    await sleep(QUIET_MS)
    const now = busyUs()
    if (now - before < (QUIET_MS * 1000) / 3) return
    before = now
  }
}

/** Each round takes its number of requests, a multiple of `least`, from the rate of the one before. */
function saturating(deployment: Deployment, least: number, send: Send): Round {
  let rate = 0
  return async seconds => {
    const requests = least * Math.max(1, Math.round((rate * seconds) / least))
    const used = cpuMeter(deployment)
    rate = await send(requests)
    await untilQuiet(deployment)
    const figures: Figures = { 'requests/s': rate, ...split('CPU, µs', used(), requests) }
    await demandSamePrimary(deployment)
    return figures
  }
}

function benchmark(command: 'SET' | 'GET', shape: Shape): Row {
  return async deployment => {
    const server = { port: deployment.port, pid: deployment.pids.primary[0]! }
    if (command === 'GET') await fill(deployment, shape)
    const send: Send = async requests =>
      (await redisBenchmark(server, { ...shape, words: ['-t', command], requests })).perSecond
    return saturating(deployment, 500 * shape.pipeline, send)
  }
}

/** The figures are per operation. */
export function application(operations: Operations): Row {
  return async deployment => {
    const load = new Application(operations, deployment.port)
    await load.start()
    const round = saturating(deployment, 5 * operations.clients, count => load.run(count))
    return Object.assign(round, { [Symbol.dispose]: () => load[Symbol.dispose]() })
  }
}

/** Every key that redis-benchmark may ask for. */
async function fill({ port }: Deployment, { keyspace = 0, valueBytes = 0 }: Shape): Promise<void> {
  const client = await RawClient.connect({ port })
  const value = Buffer.alloc(valueBytes, 'x')
  const key = (at: number) => `key:${String(at).padStart(12, '0')}`
  const requests = Array.from({ length: keyspace }, (_, at) => ['SET', key(at), value])
  for (const reply of await client.pipeline(requests)) if (reply.kind === 'error') throw new Error(reply.text)
  client.close()
}

const loneWriter: Row = async deployment => {
  const waits = !deployment.confirmsWrites
  const steps = [['SET', 'lone', 'x'.repeat(64)], ...(waits ? [['WAIT', '1', '0']] : [])]
  const request = Buffer.concat(steps.map(encodeRequest))
  const replyBytes = (waits ? '+OK\r\n:1\r\n' : '+OK\r\n').length
  return saturating(deployment, 100, async requests => {
    let answered = 0
    let elapsedMs = 0
    // All requests are due at the start, but each only after the reply before it.
    const schedule: Schedule = {
      dueMs: at => (at <= answered && at < requests ? 0 : Number.POSITIVE_INFINITY),
      request: () => request,
      replyBytes: () => replyBytes,
      answered(_, ms) {
        answered++
        elapsedMs = ms
      },
    }
    await follow(deployment.port, [schedule])
    return (requests * 1000) / elapsedMs
  })
}

function againstDirect(row: Row): Row {
  return async deployment => {
    const atUrl = await row(deployment)
    const atPrimary = await row({ ...deployment, port: deployment.primaryPort })
    return async seconds => {
      const [through, direct] = [await atUrl(seconds), await atPrimary(seconds)]
      const name = 'CPU, µs: primary'
      return { ...through, "the primary's CPU, to that of a direct request": through[name]! / direct[name]! }
    }
  }
}

/** After a start, V8 compiles and then shrinks each heap. That is over after about so many rounds' time. */
const SETTLING_ROUNDS = 60

export const atRest: Row = async deployment => {
  let isSettled = false
  return async seconds => {
    if (!isSettled) await sleep(seconds * SETTLING_ROUNDS * 1000)
    isSettled = true
    const [start, used] = [performance.now(), cpuMeter(deployment)]
    await sleep(seconds * 2000)
    return {
      ...split('CPU, % of a core', used(), (performance.now() - start) * 10),
      ...split('memory, MB', byKind(deployment, pssBytes), 1e6),
    }
  }
}

/** It follows the loads of a run. The data that they have left is a part of the figure. */
export const afterLoad: Row = async deployment => {
  const rested = sleep(60_000)
  return async () => {
    await rested
    return split('memory, MB', byKind(deployment, pssBytes), 1e6)
  }
}

const small: Shape = { pipeline: 1, keyspace: 10_000, valueBytes: 64 }

export const paced: Row = async deployment => {
  await fill(deployment, small)
  return async seconds => {
    const used = cpuMeter(deployment)
    const times = await pace(deployment.port, seconds, small.keyspace!, small.valueBytes!)
    const cpu = split('CPU, µs', used(), times.length)
    await demandSamePrimary(deployment)
    const at = (share: number) => times[Math.floor(share * times.length)]!
    return { ...cpu, 'p50, ms': at(0.5), 'p99, ms': at(0.99) }
  }
}

export const loads: Record<string, Row> = {
  'get-p1': againstDirect(benchmark('GET', small)),
  'get-p16': benchmark('GET', { ...small, pipeline: 16 }),
  'set-p1': againstDirect(benchmark('SET', small)),
  'lone-writer': loneWriter,
  paced,
  'set-p16': benchmark('SET', { ...small, pipeline: 16 }),
}
