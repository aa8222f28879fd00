/*
 * The part `turn`: what one request of a lone client costs each process, in counts that do not depend on the
 * speed of the machine (docs/internals/benchmark.md). There is one replica: of two, the slower would batch.
 */

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { until } from '../../support/appliance.ts'
import { fixedSentinel } from '../../support/fixed-sentinel.ts'
import { freePort } from '../../support/free-port.ts'
import { startHaproxy } from '../../support/haproxy.ts'
import { program } from '../../support/programs.ts'
import { RawClient } from '../../support/raw-client.ts'
import { founder, foundRecord } from '../../support/record.ts'
import { ServerProcess, startProxy, startServer, stopAll } from '../../support/server-process.ts'
import { untilInfo } from '../contestants.ts'
import { buildEarlier } from '../lineup.ts'
import { markdownTable, median } from '../table.ts'
import { Callgrind, type Counts } from './callgrind.ts'

export interface TurnOptions {
  rounds: number
  against: string | undefined
  profile: boolean
}

interface Lineup {
  port: number
  processes: Record<string, { pid: number }>
  /** What follows a write. */
  confirmation: string[][]
}

/** By request and process: the counts of each round. */
type Results = Map<string, (Counts & { allocated: number })[]>

/** After so many requests V8 has optimized their path. */
const WARM_UP = 12_000
const COUNTED = 500
const PATIENCE_MS = 600_000
const SERVER = '--appendonly yes --appendfsync no --hz 1 --repl-diskless-sync-delay 0'.split(' ')
const QUORUM = '--quorum-writes receipt --quorum-lease 60000 --quorum-timeout 60000 --warm-up no'.split(' ')

async function holdfast(server: string, { wrapper }: Callgrind): Promise<Lineup> {
  const env = {
    NODE_OPTIONS: `--perf-basic-prof --import ${import.meta.resolve('./window-on-signal.js')}`,
  }
  const counted = { env, wrapper, readyWithinMs: PATIENCE_MS }
  const start = async (...more: string[]) => {
    const args = [...SERVER, ...QUORUM, '--control-port', `${await freePort()}`, ...more]
    return startServer('holdfast', { ...counted, args, program: server })
  }
  const primary = await start()
  const follow = ['--replicaof', '127.0.0.1', `${primary.port}`]
  const replica = await start(...follow)
  await foundRecord([primary, replica].map(founder))
  await untilInfo(primary, 'quorum_members_online', count => count === 2, PATIENCE_MS)
  const sentinel = await fixedSentinel(primary.port)
  const proxy = await startProxy([sentinel], { ...counted, program: join(server, '../../proxy/main.js') })
  const processes = { proxy, primary, replica }
  return { port: proxy.port, processes, confirmation: [] }
}

async function valkey({ wrapper }: Callgrind, started: DisposableStack): Promise<Lineup> {
  const start = (...more: string[]) => startServer('valkey-9.1', { wrapper, args: [...SERVER, ...more] })
  const primary = await start()
  const follow = ['--replicaof', '127.0.0.1', `${primary.port}`]
  const replica = await start(...follow)
  await primary.says(/succeeded/)
  const port = await freePort()
  const config = `listen bench\n  bind 127.0.0.1:${port}\n  server primary 127.0.0.1:${primary.port}`
  const proxy = started.use(await startHaproxy(port, config, undefined, wrapper))
  const processes = { proxy, primary, replica }
  return { port, processes, confirmation: [['WAIT', '1', '0']] }
}

/** Returns the bytes that were allocated in the window. */
async function toggleWindow(subject: { pid: number }): Promise<number> {
  if (!(subject instanceof ServerProcess) || subject.maker !== 'holdfast') return Number.NaN
  const reports = () => [...subject.stdout.matchAll(/^allocated (-?\d+) bytes/gm)]
  const before = reports().length
  process.kill(subject.pid, 'SIGUSR2')
  await until('the bytes allocated', async () => reports().length > before)
  return Number(reports().at(-1)![1])
}

async function count(callgrind: Callgrind, lineup: Lineup, rounds: number): Promise<Results> {
  const client = await RawClient.connect({ port: lineup.port, patienceMs: PATIENCE_MS })
  const steps = { SET: [['SET', 'lone', 'x'.repeat(64)], ...lineup.confirmation], GET: [['GET', 'lone']] }
  const send = async (step: string[][], times: number) => {
    for (let sent = 0; sent < times; sent++) {
      for (const reply of await client.pipeline(step)) if (reply.kind === 'error') throw new Error(reply.text)
    }
  }
  const warmUp = async (requests: number) => {
    for (let sent = 0; sent < requests; sent += 100)
      for (const step of Object.values(steps)) await send(step, 100)
  }
  const processes = Object.entries(lineup.processes)
  const all = <T>(act: (subject: { pid: number }) => Promise<T>) =>
    Promise.all(processes.map(([, subject]) => act(subject)))
  await warmUp(WARM_UP)
  await all(({ pid }) => callgrind.instrument(pid))
  await warmUp(COUNTED)
  const results: Results = new Map()
  for (let round = 0; round < rounds; round++) {
    for (const [request, step] of Object.entries(steps)) {
      await all(toggleWindow)
      await all(({ pid }) => callgrind.zero(pid))
      await send(step, COUNTED)
      await all(({ pid }) => callgrind.dump(pid))
      const allocated = await all(toggleWindow)
      processes.forEach(([name, { pid }], at) => {
        const counts = { ...callgrind.take(pid), allocated: allocated[at]! }
        results.getOrInsert(`${request}, ${name}`, []).push(counts)
      })
    }
  }
  client.close()
  results.delete('GET, replica')
  return results
}

/** @param server the file of Holdfast's server; null for Valkey */
async function measure(server: string | null, rounds: number): Promise<Results> {
  using callgrind = new Callgrind()
  using started = new DisposableStack()
  try {
    const lineup = await (server === null ? valkey(callgrind, started) : holdfast(server, callgrind))
    return await count(callgrind, lineup, rounds)
  } finally {
    await stopAll()
  }
}

const FIGURES = {
  instructions: 'instructions',
  systemCalls: 'system calls',
  clockReads: 'clock reads',
  allocated: 'bytes allocated',
} as const

function perRequest(total: number): string {
  const value = total / COUNTED
  return value < 100 ? value.toFixed(1) : Math.round(value).toLocaleString('en')
}

function table(contestants: Map<string, Results>): string {
  const all = [...contestants.values()]
  const cell = (totals: number[]) => {
    const [middle, least, most] = [median(totals), Math.min(...totals), Math.max(...totals)].map(perRequest)
    return totals.some(Number.isNaN) ? '' : `${middle} (${least}-${most})`
  }
  const lines = [...all[0]!.keys()].flatMap(row =>
    (Object.keys(FIGURES) as (keyof typeof FIGURES)[]).map(figure => [
      row,
      FIGURES[figure],
      ...all.map(results => cell(results.get(row)!.map(counts => counts[figure]))),
    ]),
  )
  return markdownTable(['row', 'figure', ...contestants.keys()], lines)
}

function profiles(results: Results): string[] {
  return Array.from(results, ([row, rounds]) => {
    const largest = [...rounds.at(-1)!.byFunction].sort((a, b) => b[1] - a[1]).slice(0, 40)
    const lines = largest.map(([name, total]) => `${perRequest(total).padStart(10)} ${name.slice(0, 90)}`)
    return `${row}\n\n${lines.join('\n')}`
  })
}

export async function turn({ rounds, against, profile }: TurnOptions): Promise<string> {
  if (spawnSync('valgrind', ['--version']).status !== 0) throw new Error('the part turn needs valgrind')
  const ours = await measure(program('server'), rounds)
  const earlier = against === undefined ? null : buildEarlier(against)
  const other = await measure(earlier?.program ?? null, rounds)
  const contestants = new Map([['Holdfast', ours]]).set(earlier?.commit ?? 'Valkey 9.1', other)
  return [table(contestants), ...(profile ? profiles(ours) : [])].join('\n\n')
}
