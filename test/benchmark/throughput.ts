/*
 * Runs the rows of the comparison. In each round every server gets the same requests, one server after the
 * other, in an order that changes.
 */
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { Worker } from 'node:worker_threads'
import { stopAll } from '../support/server-process.ts'
import { ClosedLoad, type Run } from './closed-load.ts'
import {
  buildEarlier,
  dataBytes,
  type Entrant,
  empty,
  type Lineup,
  type Role,
  type Setup,
  startLineup,
  untilReplicated,
} from './lineup.ts'
import type { Comparison } from './options.ts'
import { type CpuTimes, cpuTimes, cpuTimesSince } from './process-usage.ts'
import { encode, type Workload } from './row.ts'
import { idOf } from './workloads.ts'

/** `usedBytes` is used_memory, less that of the empty server. */
export type Sample = Run & CpuTimes & { usedBytes: number }

export interface Series {
  name: string
  role: Role
  /** One for each round. */
  samples: Sample[]
}

export interface Result {
  workload: Workload
  setup: Setup
  series: Series[]
  /** Why the row could not be measured. */
  failure?: string
}

interface Lane extends Series {
  pid: number
  load: ClosedLoad
  settle(): Promise<void>
  usedBytes(): Promise<number>
}

/** Rounds that are not counted, in which V8 compiles the command; in a new process, all the rest too. */
const warmUpRounds = { usual: 3, first: 10 }
/** For a server to finish what it has put off and to sleep, which brings its CPU time up to date. */
const restMs = 3

/** The pipelines of a round; at least one for each client. */
function pipelinesPerRound({ requests, pipeline, clients }: Workload, { scale }: Comparison): number {
  return Math.max(clients, Math.round((requests * scale) / pipeline))
}

/** Pipeline number `at` of a row. */
function pipelineOf({ request, pipeline }: Workload, at: number, keys: number): Buffer {
  let text = ''
  for (let n = at * pipeline; n < (at + 1) * pipeline; n++) text += encode(request(n, keys))
  return Buffer.from(text, 'latin1')
}

/** Waits, for five seconds at most, until the work that follows a start or a fill is over. */
async function untilIdle({ entrants }: Lineup): Promise<void> {
  const servers = entrants.flatMap(({ server, replica }) => (replica ? [server, replica] : [server]))
  const used = () => servers.reduce((sum, { pid }) => sum + cpuTimes(pid).allUs, 0)
  for (let tries = 0; tries < 100; tries++) {
    const before = used()
    await sleep(50)
    if (used() - before < 5000) return
  }
}

async function fill(lineup: Lineup, workload: Workload, options: Comparison): Promise<void> {
  const pipelines = 1 + (warmUpRounds.first + options.rounds) * pipelinesPerRound(workload, options)
  const size = { keys: options.keys, requests: pipelines * workload.pipeline }
  await Promise.all(
    lineup.entrants.map(async entrant => {
      await empty(entrant, lineup.needs.setup)
      await workload.data?.(entrant.server, size).catch((error: Error) => {
        throw new Error(`${entrant.name}: ${error.message.split('\r')[0]}`)
      })
      await untilReplicated(entrant)
    }),
  )
  await untilIdle(lineup)
}

async function runRound(lanes: Lane[], round: number, pipelines: Buffer[]): Promise<Sample[]> {
  const rotated = lanes.map((_, i) => lanes[(i + (round >> 1)) % lanes.length]!)
  const samples: Sample[] = []
  for (const lane of round % 2 === 0 ? rotated : rotated.toReversed()) {
    const before = cpuTimes(lane.pid)
    const run = await lane.load.run(pipelines)
    await lane.settle()
    await sleep(restMs)
    const times = cpuTimesSince(lane.pid, before)
    samples[lanes.indexOf(lane)] = { ...run, ...times, usedBytes: await lane.usedBytes() }
  }
  return samples
}

async function measure(
  { entrants, floor }: Lineup,
  workload: Workload,
  options: Comparison,
  warmUp: number,
): Promise<Series[]> {
  const count = pipelinesPerRound(workload, options)
  const pipelinesOf = (round: number) =>
    Array.from({ length: count }, (_, i) => pipelineOf(workload, 1 + round * count + i, options.keys))
  const lanes: Lane[] = []
  const loops: Worker[] = []
  const addLane = (name: string, role: Role, pid: number, port: number, entrant?: Entrant) => {
    const load = new ClosedLoad(workload)
    const settle = async () => entrant && untilReplicated(entrant)
    const usedBytes = async () => (entrant && workload.bars.memory ? dataBytes(entrant) : 0)
    lanes.push({ name, role, pid, load, settle, usedBytes, samples: [] })
    return load.connect(port)
  }
  try {
    for (const entrant of entrants)
      await addLane(entrant.name, entrant.role, entrant.server.pid, entrant.port, entrant)
    const first = pipelineOf(workload, 0, options.keys)
    const [replies] = await Promise.all(lanes.map(({ load }) => load.repliesTo(first)))
    // The floor can only repeat one exchange.
    if (!workload.subscribers && pipelinesOf(0).every(({ length }) => length === first.length)) {
      await floor.answer({ requestBytes: first.length, replies: replies! })
      await addLane('floor', 'floor', floor.pid, floor.port)
    }
    while (loops.length < (workload.busyLoops ?? 0)) {
      loops.push(new Worker('for (const end = Date.now() + 600_000; Date.now() < end; );', { eval: true }))
      await once(loops.at(-1)!, 'online')
    }
    for (let round = 0; round < warmUp + options.rounds; round++) {
      for (const [i, sample] of (await runRound(lanes, round, pipelinesOf(round))).entries()) {
        if (sample.misses > 0 && !workload.readShare) throw new Error(`${lanes[i]!.name} lacks the data`)
        if (round >= warmUp) lanes[i]!.samples.push(sample)
      }
    }
    return lanes.map(({ name, role, samples }) => ({ name, role, samples }))
  } finally {
    for (const { load } of lanes) load.close()
    await Promise.all(loops.map(loop => loop.terminate()))
  }
}

export async function throughput(options: Comparison): Promise<Result[]> {
  const earlier = options.against === undefined ? undefined : buildEarlier(options.against)
  const results: Result[] = []
  const start = performance.now()
  let lineup: Lineup | undefined
  let filledBy: Workload['data']
  const stop = async () => {
    lineup?.floor.stop()
    lineup = filledBy = undefined
    await stopAll()
  }
  for (const { workload, setup } of options.rows) {
    const seconds = Math.round((performance.now() - start) / 1000)
    console.error(
      `${results.length + 1}/${options.rows.length} after ${seconds} s: ${idOf(workload)}, ${setup}`,
    )
    const module = workload.peer?.module && join(options.modules, workload.peer.module)
    const peer = workload.peer && { ...workload.peer, ...(module && { module }) }
    const { tls = false, ioThreads } = workload
    const needs = { setup, tls, ioThreads, earlier, peer }
    try {
      if (!isDeepStrictEqual(needs, lineup?.needs)) await stop()
      const warmUp = lineup === undefined ? warmUpRounds.first : warmUpRounds.usual
      lineup ??= await startLineup(needs)
      if (filledBy === undefined || filledBy !== workload.data) await fill(lineup, workload, options)
      filledBy = workload.drains ? undefined : workload.data
      results.push({ workload, setup, series: await measure(lineup, workload, options, warmUp) })
    } catch (error) {
      const { message } = error as Error
      console.error(message)
      results.push({ workload, setup, series: [], failure: message.split('\n')[0]! })
      await stop()
    }
  }
  await stop()
  return results
}
