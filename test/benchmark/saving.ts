/*
 * The cost of saving millions of keys and the time to load them: BGSAVE without load; BGSAVE while keys are
 * overwritten (how long other clients wait, how much memory it needs), also at the highest rate that the
 * server accepts; a full sync; and a start from the file. Redis forks, so the memory that it copies because
 * of the child counts.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ServerProcess } from '../support/server-process.ts'
import { info, startBoth, stopBoth, untilInfo } from './contestants.ts'
import { fillInThread } from './fill-thread.ts'
import { fullSync } from './full-sync.ts'
import { growing, mib } from './growth.ts'
import { fill } from './load.ts'
import type { Options } from './options.ts'
import { probe, type Wait, type Waits } from './probe.ts'
import { rssBytes } from './process-usage.ts'
import { median, type Row, ratioGoal } from './table.ts'

const targetMs = 5
const startTargetMs = 1
/**
 * With as many writes as the server accepts: the rate relative to the rate without a save, and the growth.
 * The growth does not depend on the rate: 8 MiB of waiting copies, and the memory of a thread.
 */
const keptTarget = 0.8
const floodedMib = 48
/** Writes per second during a save. */
const pace = { batchLength: 20, perSecond: 20_000 }

interface Course {
  saveSeconds: number
  syncSeconds: number
  /**
   * For a save under load: how long others wait, the largest growth of memory in bytes, and the pause at the
   * start in ms.
   */
  waits: Waits
  growth: number
  pauseMs: number
  flooded: Flooded
  loadSeconds: number
}

/** Under the highest load: the growth in bytes, and the rate of writes relative to that before. */
interface Flooded {
  growth: number
  kept: number
}

async function save(server: ServerProcess): Promise<number> {
  const start = performance.now()
  await server.send('BGSAVE')
  await untilInfo(server, 'rdb_bgsave_in_progress', running => running === 0)
  return (performance.now() - start) / 1000
}

/** A save while keys are overwritten, from its beginning to its end. */
async function saveUnderLoad(server: ServerProcess, keys: number): Promise<{ waits: Waits; growth: number }> {
  // Longer than the save takes.
  const writing = fillInThread(server.port, Math.min(keys, pace.perSecond * 20), pace)
  const { result, growth } = await growing(server, () => probe(server, () => save(server)))
  await writing
  return { waits: result, growth }
}

async function writesPerSecond(server: ServerProcess, work: () => Promise<unknown>): Promise<number> {
  const before = await info(server, 'total_commands_processed')
  const start = performance.now()
  await work()
  const seconds = (performance.now() - start) / 1000
  return ((await info(server, 'total_commands_processed')) - before) / seconds
}

/** Saves while keys are overwritten as fast as the server allows: the largest growth, the median rate. */
async function saveFlooded(server: ServerProcess, keys: number, rounds: number): Promise<Flooded> {
  const range = ['-r', String(keys), '-n', '1000000000']
  const args = ['-p', String(server.port), '-t', 'set', '-P', '16', '-d', '16', '-q', ...range]
  const flood = spawn('redis-benchmark', args, { stdio: 'ignore' })
  try {
    await sleep(500)
    const saves: Flooded[] = []
    for (let round = 0; round < rounds; round++) {
      const before = await writesPerSecond(server, () => sleep(2000))
      const { result, growth } = await growing(server, () => writesPerSecond(server, () => save(server)))
      saves.push({ growth, kept: result / before })
    }
    return { growth: Math.max(...saves.map(each => each.growth)), kept: median(saves.map(each => each.kept)) }
  } finally {
    flood.kill()
    await once(flood, 'exit')
  }
}

/** The loading time that it reports after it was killed and restarted. */
async function load(server: ServerProcess): Promise<number> {
  await server.kill9()
  server.takeNews()
  await server.start(120_000)
  return Number(/DB loaded from disk: ([\d.]+) seconds/.exec(server.takeNews())?.[1])
}

async function course(server: ServerProcess, keys: number, rounds: number): Promise<Course> {
  await fill(server.port, keys)
  // The first save of a process has the longest pause and the largest growth.
  const { waits, growth } = await saveUnderLoad(server, keys)
  const pauseMs = (await info(server, 'latest_fork_usec')) / 1000
  const saveSeconds = await save(server)
  const flooded = await saveFlooded(server, keys, rounds)
  const syncStart = performance.now()
  await fullSync(server)
  return {
    saveSeconds,
    syncSeconds: (performance.now() - syncStart) / 1000,
    waits,
    growth: growth / rssBytes(server.pid),
    pauseMs,
    flooded,
    loadSeconds: await load(server),
  }
}

const longest = (waits: Waits): Wait => waits.reduce((most, wait) => (wait.time > most.time ? wait : most))

export async function saving({ quick, rounds }: Options): Promise<Row[]> {
  const keys = quick ? 500_000 : 5_000_000
  const both = await startBoth(['--repl-diskless-sync-delay', '0'])
  const [theirs, ours] = [await course(both.redis, keys, rounds), await course(both.holdfast, keys, rounds)]
  await stopBoth(both)
  const of = `${keys / 1e6}M keys`
  const waited = ({ waits }: Course) =>
    `${longest(waits).time.toFixed(1)} ms (ran ${longest(waits).ran.toFixed(1)})`
  const kept = ({ flooded }: Course) => flooded.kept
  const drowned = (course: Course) => `${kept(course).toFixed(2)}x, ${mib(course.flooded.growth)}`
  const seconds = (n: number) => `${n.toFixed(2)} s`
  const percent = (n: number) => `${(n * 100).toFixed(1)} %`
  const timed = (what: string, figure: `${'save' | 'sync' | 'load'}Seconds`): Row => ({
    what: `${what} of ${of}`,
    redis: seconds(theirs[figure]),
    holdfast: seconds(ours[figure]),
    ...ratioGoal(ours[figure] / theirs[figure], '<= 1x'),
  })
  return [
    timed('save', 'saveSeconds'),
    timed('full sync', 'syncSeconds'),
    {
      what: `pause that starts it under load`,
      redis: `${theirs.pauseMs.toFixed(2)} ms`,
      holdfast: `${ours.pauseMs.toFixed(2)} ms`,
      target: `<= ${startTargetMs} ms`,
      met: ours.pauseMs <= startTargetMs,
    },
    {
      what: `longest request while ${of} are saved under load`,
      redis: waited(theirs),
      holdfast: waited(ours),
      target: `<= ${targetMs} ms`,
      met: longest(ours.waits).time <= targetMs,
    },
    {
      what: `memory growth while ${of} are saved under load`,
      redis: percent(theirs.growth),
      holdfast: percent(ours.growth),
      target: '<= 5 %',
      met: ours.growth <= 0.05,
    },
    {
      what: `writes and growth while ${of} are saved, as fast as it takes them`,
      redis: drowned(theirs),
      holdfast: drowned(ours),
      target: `>= ${keptTarget}x, <= ${floodedMib} MiB`,
      met: kept(ours) >= keptTarget && ours.flooded.growth <= floodedMib * 1024 * 1024,
    },
    timed('load', 'loadSeconds'),
  ]
}
