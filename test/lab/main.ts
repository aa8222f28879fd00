/*
 * `make lab`: takes real appliances in network namespaces through faults, then compares their throughput and
 * the failovers of clusters. Exits with 1 if quorum writes lost a write or had two primaries, or if Holdfast
 * did not recover or exceeded the bounds of an incident; with 2 if the lab cannot run. docs/contributing.md
 * describes the variables and results, and the parts that kill servers with much data.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { availableParallelism, loadavg, tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { SingleBar } from 'cli-progress'
import { runJobs } from '../jobs/real/part.ts'
import { Certificates } from '../support/certificates.ts'
import { buildSlowDisk } from '../support/slow-disk.ts'
import { runBuffers } from './buffers/part.ts'
import { type Result, runCampaign } from './campaign.ts'
import { python } from './clients/client.ts'
import { compareClusterFailover } from './cluster-failover.ts'
import { runDamage } from './damage/part.ts'
import { runDefaults } from './defaults/part.ts'
import { runImport } from './import/part.ts'
import { incidents, isIncident, tlsPort } from './incidents.ts'
import { connections, pipeline, valueBytes } from './load.ts'
import { type Options, parseOptions } from './options.ts'
import { runPower } from './power/part.ts'
import { runProxy } from './proxy/part.ts'
import { runRecovery, runSearch } from './recovery/parts.ts'
import {
  clusterReport,
  complaint,
  complaints,
  faultReport,
  passed,
  throughputReport,
  totals,
} from './report.ts'
import { obstacle } from './sandbox.ts'
import { runSites } from './sites/part.ts'
import { runSoak } from './soak/part.ts'
import { systems } from './systems.ts'
import { compareThroughput, contestants } from './throughput.ts'

const needs = ({ kinds, counts }: Options, what: 'needsSlowDisk' | 'needsTls') =>
  kinds.slice(0, Math.max(...counts.values())).some(kind => isIncident(kind) && incidents[kind][what])

function missingProgram(options: Options): string | undefined {
  const { counts } = options
  if (['soak', 'jobs', 'power'].includes(options.part)) return undefined
  if (
    (['damage', 'sites'].includes(options.part) || needs(options, 'needsSlowDisk')) &&
    spawnSync('cc', ['--version']).error
  ) {
    return 'The lab needs a C compiler for faulty disks and distant sites: install the packages gcc and libc6-dev.'
  }
  if (needs(options, 'needsTls') && spawnSync('openssl', ['version']).error) {
    return 'The lab needs certificates for storm-tls: install the package openssl.'
  }
  if (counts.has('valkey') && !existsSync(systems.valkey.server[0])) {
    return 'Valkey 9.1 is not installed. Run .ci/prepare, or leave it out: SYSTEMS="quorum async".'
  }
  if (spawnSync(python, ['-c', 'import redis']).status !== 0) {
    return `The lab needs redis-py for ${python}: install the package python3-redis.`
  }
  if (
    (options.part === 'defaults' || (options.part === 'proxy' && options.deployment === 'sentinels')) &&
    spawnSync('sh', ['-c', `command -v sidekiq && ${python} -c 'import celery'`]).status !== 0
  ) {
    return 'The lab needs job queues: install the packages python3-celery and ruby-sidekiq.'
  }
  return undefined
}

function optionsOrExit(): Options {
  try {
    const options = parseOptions(process.argv.slice(2))
    const missing = obstacle() ?? missingProgram(options)
    if (missing !== undefined) throw new Error(missing)
    if (options.logs !== undefined) mkdirSync(options.logs, { recursive: true })
    return options
  } catch (error) {
    console.error((error as Error).message)
    process.exit(2)
  }
}

async function withProgress<T>(
  unit: string,
  total: number,
  work: (step: () => void) => Promise<T>,
): Promise<T> {
  const format = `{bar} {value}/{total} ${unit}, {duration_formatted}`
  const bar = new SingleBar({ format, noTTYOutput: true, notTTYSchedule: 60_000 })
  bar.start(total, 0)
  return work(() => bar.increment()).finally(() => bar.stop())
}

const options = optionsOrExit()
const directory = mkdtempSync(join(resolve(options.logs ?? tmpdir()), 'holdfast-lab-'))
const results: Result[] = []
const machine = () => `${availableParallelism()} processors, load average ${loadavg()[0]!.toFixed(1)}`

let keep = options.logs !== undefined || options.part === 'soak'
process.on('uncaughtExceptionMonitor', () => {
  keep = true
})
process.on('exit', () => {
  if (keep) console.error(`Logs and journals: ${directory}`)
  else rmSync(directory, { recursive: true, force: true, maxRetries: 10 })
})
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(130))

const total = [...options.counts.values()].reduce((a, b) => a + b, 0)

function tlsDirectives(): string[] {
  const certificates = new Certificates()
  process.on('exit', () => certificates.remove())
  const files = Object.entries(certificates.directives).map(([name, path]) => `${name} "${path}"`)
  return [...files, `tls-port ${tlsPort}`, 'tls-auth-clients no']
}

async function runFaults(): Promise<void> {
  const diskLibrary = needs(options, 'needsSlowDisk') ? buildSlowDisk(directory) : undefined
  const directives = [...options.directives, ...(needs(options, 'needsTls') ? tlsDirectives() : [])]
  // A run that is interrupted reports what it has.
  process.prependListener('exit', printFaults)
  await withProgress('faults', total, step =>
    runCampaign({ ...options, directory, directives, diskLibrary }, result => {
      results.push(result)
      if (result.fault !== 'start') step()
      if (complaint(result) === undefined) return
      keep = true
      console.error(`\n${complaint(result)} (${result.directory})`)
    }),
  )
  process.off('exit', printFaults)
  printFaults()
}

function printFaults(): void {
  const { deployment, downAfterMs } = options
  const timeout =
    deployment === 'cluster' ? `Clusters, node timeout ${2 * downAfterMs} ms` : `down-after ${downAfterMs} ms`
  console.log(`\n${timeout}, up to ${options.jobs} appliances at a time, ${machine()}\n`)
  console.log(faultReport(results))
  for (const text of [...complaints(results), ...totals(results, options.counts)]) console.log(`\n${text}`)
}

async function runThroughput(): Promise<void> {
  const chosen = contestants.filter(({ system }) => options.counts.has(system))
  const series = await withProgress('rounds of throughput', options.rounds + 1, step =>
    compareThroughput(chosen, options.rounds, directory, step),
  )
  console.log(
    `\nTwo replicas, ${connections} connections, pipeline ${pipeline}, ${valueBytes} B values, ${machine()}\n`,
  )
  console.log(throughputReport(series))
}

async function runClusterKills(): Promise<void> {
  const chosen = [...options.counts.keys()]
  const kills = await withProgress('kills in clusters', options.kills * chosen.length, step =>
    compareClusterFailover(chosen, options.kills, directory, step),
  )
  console.log(`\nClusters of three shards with two replicas each, ${machine()}\n`)
  console.log(clusterReport(kills))
}

if (options.part === 'faults') {
  if (total > 0) await runFaults()
  if (options.rounds > 0) await runThroughput()
  if (options.kills > 0) await runClusterKills()
  process.exitCode = passed(results) ? 0 : 1
} else {
  const proxy = () => withProgress('faults', total, step => runProxy(options, directory, step))
  const parts = {
    recovery: runRecovery,
    search: runSearch,
    import: runImport,
    proxy,
    damage: runDamage,
    'damage-up': runDamage,
    soak: runSoak,
    power: runPower,
    sites: runSites,
    buffers: runBuffers,
    jobs: runJobs,
    defaults: runDefaults,
  }
  const wrong = await parts[options.part](options, directory)
  console.log(['', machine(), ...wrong].join('\n'))
  keep ||= wrong.length > 0
  process.exitCode = wrong.length > 0 ? 1 : 0
}
