// Distributes the faults of all systems over appliances that run side by side.
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { ExperimentSettings, Outcome } from './experiment.ts'
import type { FaultName } from './faults.ts'
import { Sandbox } from './sandbox.ts'
import type { SystemName } from './systems.ts'

export interface Plan extends ExperimentSettings {
  /** How many faults each system gets. */
  counts: ReadonlyMap<SystemName, number>
  /** They take turns. */
  kinds: readonly FaultName[]
  /** Appliances that run at the same time. */
  jobs: number
}

/** An appliance that did not start, or did not become healthy again; its remaining faults go to a new one. */
export interface Failure {
  fault: FaultName | 'start'
  error: string
}

export type Result = (Outcome | Failure) & { system: SystemName; directory: string }

/** A further appliance for a system is worth its start only if it gets at least so many faults. */
const leastShare = 4
/** After so many in a row, the system gets no further faults. */
const mostFailedStarts = 5

export async function runCampaign(plan: Plan, onResult: (result: Result) => void): Promise<void> {
  const { counts, kinds, jobs, ...settings } = plan
  const queues = [...counts].map(([system, count]) => ({
    system,
    faults: Array.from({ length: count }, (_, at) => kinds[at % kinds.length]!),
    running: 0,
    started: 0,
    failedStarts: 0,
  }))
  type Queue = (typeof queues)[number]

  const runAppliance = async (queue: Queue) => {
    const { system, faults } = queue
    const directory = join(plan.directory, `${system}-${++queue.started}`)
    mkdirSync(directory)
    await using sandbox = new Sandbox()
    let fault: Failure['fault'] = 'start'
    try {
      await sandbox.call('startExperiment', system, { ...settings, directory })
      await sandbox.call('lowerPriorityOfNodeRedis')
      queue.failedStarts = 0
      while (faults.length > 0) {
        fault = faults.shift()!
        onResult({ system, directory, ...(await sandbox.call('runFault', fault)) })
      }
    } catch (error) {
      if (fault === 'start' && ++queue.failedStarts === mostFailedStarts) faults.length = 0
      onResult({ system, directory, fault, error: (error as Error).message })
    }
  }

  const share = ({ faults, running }: Queue) => faults.length / (running + 1)
  const neediest = () =>
    queues.find(({ faults, running }) => faults.length > 0 && running === 0) ??
    queues.filter(queue => share(queue) >= leastShare).toSorted((a, b) => share(b) - share(a))[0]
  const work = async () => {
    for (let queue = neediest(); queue !== undefined; queue = neediest()) {
      queue.running++
      await runAppliance(queue)
      queue.running--
    }
  }
  await Promise.all(Array.from({ length: jobs }, work))
}
