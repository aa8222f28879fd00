/*
 * The part `sweep`: the CPU time that each command takes, beside the first peer that accepts the case. One
 * connection sends batches of requests to bare servers, which take turns.
 */
import { hasOracles } from '../../support/oracles.ts'
import { buildEarlier } from '../lineup.ts'
import { cpuTimes, cpuTimesSince } from '../process-usage.ts'
import { type Case, hasSize, nameOf, type SizeName, type Suite, sizes } from './case.ts'
import { inspected, profile } from './profile.ts'
import { progress, type Result } from './report.ts'
import { type Candidate, dropFixtures, type Runner, startRunner } from './runner.ts'
import { ErrorReply, Trial } from './trial.ts'

export interface Sweep {
  suites: Suite[]
  sizes: SizeName[]
  rounds: number
  /** Shorter batches, and no control. */
  quick: boolean
  against: string | undefined
  profile: boolean
}

function peersOf({ against }: Sweep): Candidate[] {
  if (against !== undefined) {
    const { commit, program } = buildEarlier(against)
    return [{ name: commit, maker: 'holdfast', program }]
  }
  if (!hasOracles) return [{ name: 'redis-server', maker: 'redis' }]
  return [
    { name: 'Valkey 9.1', maker: 'valkey-9.1' },
    { name: 'Redis 8.8', maker: 'redis-8.8' },
  ]
}

/**
 * Runs batches until the server has spent `warmUs` on them and their set-up, and up to five times as long
 * until V8 has optimized the code: that takes thousands of short requests, and shows in the other threads.
 * @returns how many requests take about `batchUs`
 */
async function warmUp(trial: Trial, batchUs: number, warmUs: number): Promise<number> {
  const { pid } = trial.runner.server
  const start = cpuTimes(pid)
  let [count, us, othersUs, quietBatches, requests] = [1, trial.firstUs, 0, 0, 0]
  for (let batches = 0; batches < 100; batches++) {
    const { allUs, mainThreadUs } = cpuTimesSince(pid, start)
    quietBatches = allUs - mainThreadUs - othersUs < us / 10 ? quietBatches + 1 : 0
    othersUs = allUs - mainThreadUs
    const fitting = Math.min(trial.most, Math.ceil((count * batchUs) / us))
    const isSettled = fitting <= count * 2 && (batches > 0 || us > 10 * batchUs || trial.most === 1)
    const isOptimized = quietBatches >= 3 && (requests >= 10_000 || us / count > 500)
    count = fitting
    if (isSettled && mainThreadUs >= warmUs * (isOptimized ? 1 : 5)) break
    us = await trial.measure(count)
    requests += count
  }
  return count
}

/** The times of `Result`. */
async function inTurns(trials: Trial[], { quick, rounds }: Sweep): Promise<number[][]> {
  const counts: number[] = []
  for (const trial of trials) {
    const warmUs = trial.runner.server.maker !== 'holdfast' ? 0 : quick ? 40_000 : 100_000
    counts.push(await warmUp(trial, quick ? 3000 : 6000, warmUs))
    trial.renew()
  }
  const times = trials.map((): number[] => [])
  for (let round = 0; round < rounds; round++) {
    for (let turn = 0; turn < trials.length; turn++) {
      const at = (round + turn) % trials.length
      times[at]!.push((await trials[at]!.measure(counts[at]!)) / counts[at]!)
    }
  }
  return times
}

export async function sweep(options: Sweep): Promise<Result[]> {
  const subject: Candidate = { name: 'Holdfast', maker: 'holdfast', env: options.profile ? inspected : {} }
  const peers = peersOf(options)
  const runners = new Map<string, Runner>()

  async function measure(each: Case, suite: Suite, n: number): Promise<Pick<Result, 'peer' | 'times'>> {
    const trials: Trial[] = []
    const enter = async (candidate: Candidate) => {
      const isCluster = suite.group === 'cluster'
      const id = `${candidate.name} ${isCluster}`
      if (!runners.get(id)?.server.isRunning) runners.set(id, await startRunner(candidate, isCluster))
      const trial = new Trial(runners.get(id)!, each, suite, n)
      trials.push(trial)
      trial.firstUs = await trial.measure(1)
    }
    try {
      await enter(subject)
      for (const peer of peers) {
        try {
          await enter(peer)
        } catch (error) {
          if (!(error instanceof ErrorReply)) throw error
          await trials.pop()!.end(true)
          continue
        }
        if (!options.quick) await enter({ ...peer, name: `control of ${peer.name}` })
        break
      }
      const times = await inTurns(trials, options)
      if (options.profile) {
        const functions = await profile(trials[0]!, () => warmUp(trials[0]!, 20_000, 200_000))
        console.log(`${nameOf(each)}, ${n} elements\n${functions}\n`)
      }
      return { peer: trials[1]?.runner.name, times }
    } finally {
      for (const trial of trials) await trial.end()
    }
  }

  const results: Result[] = []
  for (const size of options.sizes) {
    for (const suite of options.suites) {
      const n = Math.max(sizes.small, sizes[size] / (suite.divisor ?? 1))
      for (const each of suite.cases.filter(each => size === 'small' || hasSize(each, suite))) {
        const failed = (error: Error) => ({ times: [], failure: error.message })
        const outcome = await measure(each, suite, n).catch(failed)
        results.push({ name: nameOf(each), group: suite.group, size, ...outcome })
        console.error(progress(results.at(-1)!))
      }
      for (const runner of runners.values()) if (runner.server.isRunning) await dropFixtures(runner)
    }
  }
  for (const { server } of runners.values()) await server.stop()
  return results
}
