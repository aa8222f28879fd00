// The cost of quorum writes: one appliance of each system, loaded one after the other in several rounds.
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { pipeline, type Throughput } from './load.ts'
import { Sandbox } from './sandbox.ts'
import type { SystemName } from './systems.ts'

export interface Contestant {
  system: SystemName
  requests: string
  waitEvery: number
  /** What quorum writes must reach, as a multiple of this contestant's throughput. */
  target?: number
}

export interface Series extends Contestant {
  rounds: Throughput[]
}

export const contestants: readonly Contestant[] = [
  { system: 'quorum', requests: 'SET', waitEvery: 0 },
  { system: 'async', requests: 'SET', waitEvery: 0, target: 0.7 },
  { system: 'valkey', requests: 'SET', waitEvery: 0 },
  { system: 'valkey', requests: 'SET, WAIT 1', waitEvery: 1, target: 1 },
  { system: 'valkey', requests: `${pipeline} SETs, WAIT 1`, waitEvery: pipeline },
]

const roundMs = 2000
/** The load takes all processors, which must not look like a failure. */
const downAfterMs = 30_000

export async function compareThroughput(
  chosen: readonly Contestant[],
  rounds: number,
  parent: string,
  onRound: () => void,
): Promise<Series[]> {
  await using stack = new AsyncDisposableStack()
  const sandboxes = new Map<SystemName, Sandbox>()
  for (const system of new Set(chosen.map(each => each.system))) {
    const directory = join(parent, `${system}-throughput`)
    mkdirSync(directory)
    sandboxes.set(system, stack.use(new Sandbox()))
    await sandboxes
      .get(system)!
      .call('startAppliance', system, { directory, downAfterMs, directives: ['save ""'] })
  }
  const all: Series[] = chosen.map(contestant => ({ ...contestant, rounds: [] }))
  // Round 0 warms up.
  for (let round = 0; round <= rounds; round++) {
    for (const series of round % 2 === 0 ? all : all.toReversed()) {
      const load = { ms: roundMs, waitEvery: series.waitEvery }
      const measured = await sandboxes.get(series.system)!.call('measureThroughput', load)
      if (round > 0) series.rounds.push(measured)
    }
    onRound()
  }
  return all
}
