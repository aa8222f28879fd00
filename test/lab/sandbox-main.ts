// The first process of a sandbox: it runs an appliance or a cluster, and performs the calls of sandbox.ts.
import { Appliance, type Settings } from './appliance/appliance.ts'
import { LabCluster } from './cluster.ts'
import { Experiment } from './experiment.ts'
import type { FaultName } from './faults.ts'
import { type Load, measureThroughput } from './load.ts'
import { Network } from './network.ts'
import { type SystemName, systems } from './systems.ts'

const network = new Network()
let experiment: Experiment
let appliance: Appliance
let cluster: LabCluster

const calls = {
  async startExperiment(system: SystemName, settings: Settings) {
    experiment = await Experiment.start(systems[system], network, settings)
  },
  lowerPriorityOfNodeRedis: async () => experiment.lowerPriorityOfNodeRedis(),
  runFault: (fault: FaultName) => experiment.run(fault),
  async startAppliance(system: SystemName, settings: Settings) {
    appliance = await Appliance.start(systems[system], network, settings)
  },
  measureThroughput: (load: Load) => measureThroughput(appliance, load),
  async startCluster(system: SystemName, directory: string, nodeTimeoutMs: number) {
    cluster = await LabCluster.start(systems[system], network, directory, nodeTimeoutMs)
  },
  killClusterPrimary: () => cluster.killPrimary(),
}

export type Calls = typeof calls

process.on('disconnect', () => process.exit())
process.on('message', ({ name, args }: { name: keyof Calls; args: unknown[] }) => {
  const call = calls[name] as (...args: unknown[]) => Promise<unknown>
  call(...args).then(
    result => process.send!({ result }),
    error => process.send!({ error: error.message }),
  )
})
