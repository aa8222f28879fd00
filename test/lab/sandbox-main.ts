// The first process of a sandbox: it runs an appliance or a cluster, and performs the calls of sandbox.ts.
import type { Plan } from '../jobs/plan.ts'
import { judgeReal } from '../jobs/real/testbed.ts'
import { Appliance } from './appliance/appliance.ts'
import { LabCluster } from './cluster.ts'
import { Rounds } from './damage/rounds.ts'
import { startLabSite, startUpSite } from './damage/sites.ts'
import { Trial } from './defaults/trial.ts'
import type { DeploymentName, Settings } from './deployment.ts'
import { Experiment, type ExperimentSettings } from './experiment.ts'
import type { FaultName, faults } from './faults.ts'
import { type Load, measureThroughput } from './load.ts'
import { Network } from './network.ts'
import { ProxyExperiment } from './proxy/experiment.ts'
import { Crashes, type CrashName } from './recovery/crashes.ts'
import { VectorSearch } from './recovery/vector-search.ts'
import { Drill } from './sites/drill.ts'
import { Soak } from './soak/soak.ts'
import { type SystemName, systems } from './systems.ts'

const network = new Network()
let experiment: Experiment
let appliance: Appliance
let cluster: LabCluster
let crashes: Crashes
let rounds: Rounds
let proxy: ProxyExperiment
let search: VectorSearch
let soak: Soak
let trial: Trial
const drill = new Drill()

const calls = {
  async startExperiment(system: SystemName, settings: ExperimentSettings) {
    experiment = await Experiment.start(systems[system], network, settings)
  },
  lowerPriorityOfNodeRedis: async () => experiment.lowerPriorityOfNodeRedis(),
  runFault: (fault: FaultName) => experiment.run(fault),
  async startAppliance(system: SystemName, settings: Settings) {
    appliance = await Appliance.start(systems[system], network, settings)
  },
  measureThroughput: (load: Load) => measureThroughput(appliance, load),
  async startCluster(system: SystemName, directory: string, nodeTimeoutMs: number) {
    const settings = { directory, downAfterMs: nodeTimeoutMs / 2, directives: ['appendonly yes'] }
    cluster = await LabCluster.start(systems[system], network, settings, 3)
  },
  killClusterPrimary: () => cluster.killPrimary(),
  async startCrashes(system: SystemName, deployment: DeploymentName, directory: string, downAfterMs: number) {
    crashes = await Crashes.start(systems[system], network, deployment, directory, downAfterMs)
  },
  fill: (keys: number) => crashes.fill(keys),
  crash: (crash: CrashName) => crashes.run(crash),
  async startDamage(deployment: DeploymentName, settings: Settings, megabytes: number) {
    rounds = await Rounds.start(await startLabSite(network, deployment, settings), megabytes)
  },
  async startDamageOfUp(directory: string, megabytes: number) {
    rounds = await Rounds.start(await startUpSite(directory), megabytes)
  },
  damage: (...round: Parameters<Rounds['run']>) => rounds.run(...round),
  finishDamage: () => rounds.finish(),
  async startProxy(settings: Settings, deployment: DeploymentName = 'sentinels') {
    proxy = await ProxyExperiment.start(network, settings, deployment)
  },
  runFaultBehindProxy: (fault: keyof typeof faults) => proxy.run(fault),
  finishProxy: () => proxy.finish(),
  async startSearch(directory: string, vectors: number) {
    search = await VectorSearch.start(network, directory, vectors)
  },
  restartSearch: (afterRewrite: boolean) => search.restart(afterRewrite),
  async startSoak(...settings: Parameters<typeof Soak.start>) {
    soak = await Soak.start(...settings)
  },
  sampleSoak: () => soak.sample(),
  strikeSoak: (...fault: Parameters<Soak['strike']>) => soak.strike(...fault),
  finishSoak: () => soak.finish(),
  startSites: (directory: string, keys: number) => drill.start(network, directory, keys),
  followSite: (isFar: boolean, ms: number) => drill.follow(isFar, ms),
  switchSites: () => drill.switch(),
  loseSite: () => drill.lose(),
  async startDefaults(isCluster: boolean, directory: string, names: string[]) {
    trial = new Trial(network, isCluster)
    await trial.start(directory, names)
  },
  strikeDefaults: (fault: string) => trial.strike(fault),
  finishDefaults: () => trial.finish(),
  judgeJobs: (plan: Plan, directory: string) => judgeReal(network, plan, directory),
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
