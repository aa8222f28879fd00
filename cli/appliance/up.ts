/* `holdfast up`: checks ports and directory, then supervises the appliance until it is told to stop. */
import { existsSync } from 'node:fs'
import { relative } from 'node:path'
import { isatty } from 'node:tty'
import { QUORUM_MODES } from '../../server/config/settings.ts'
import { trimEnd } from '../../shared/bytes/ascii.ts'
import { Mistake } from '../mistake.ts'
import { attempt } from '../tools/failure.ts'
import { busyPorts } from './busy-ports.ts'
import {
  directoryProblem,
  keptConfigProblem,
  keptMode,
  keptPorts,
  orphans,
  pageLink,
  removePid,
  resolveDirectory,
  supervisorPid,
  supervisorTitle,
  writeFirstConfigs,
  writePid,
} from './directory.ts'
import { host, type Layout, layout, masterName, portProblem } from './layout.ts'
import { describeMode, startInMode } from './quorum-writes.ts'
import { Supervisor } from './supervisor.ts'
import { commandFor, type Settings, setting, USUAL, type Words } from './wording.ts'

const starterPollMs = 500

/** As they were typed. */
interface Given {
  readonly port?: string
  readonly sentinelPort?: string
  readonly data: string
  readonly quorumWrites?: string
  readonly acceptLoss?: boolean
}

export async function up(given: Given, words: Words): Promise<void> {
  const dataDirectory = resolveDirectory(given.data, words)
  const mode = given.quorumWrites ?? 'receipt'
  if (!QUORUM_MODES.some(known => known === mode)) {
    throw new Mistake(`${setting(words, 'quorumWrites', mode)} is not one of ${QUORUM_MODES.join(', ')}.`)
  }
  const kept = keptPorts(dataDirectory)
  const portOf = (name: keyof typeof kept) => Number(given[name] ?? (kept[name] || USUAL[name]))
  const settings = { port: portOf('port'), sentinelPort: portOf('sentinelPort'), data: given.data }
  const plan = layout(settings.port, settings.sentinelPort, dataDirectory, keptMode(dataDirectory) ?? mode)
  const problem = await obstacle(plan, settings, words)
  if (problem !== undefined) throw new Mistake(problem)

  process.title = supervisorTitle
  writeFirstConfigs(plan)
  writePid(plan.pidPath, process.pid)
  const supervisor = new Supervisor(plan)
  let stopped: Promise<void> | undefined
  const stop = (): Promise<void> => {
    stopped ??= supervisor.stop().then(() => removePid(plan.pidPath))
    return stopped
  }
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => {
      if (!stopped) console.log('\nStopping: sentinels, replicas, primary.')
      void stop()
    })
  }
  // The program that read our output may have ended before us.
  process.stdout.on('error', () => {})
  stopWithStarter(stop, words.program === 'make')

  console.log('Starting three servers and three sentinels ...')
  const failure = await attempt(startInMode(supervisor, given, settings, words))
  if (failure instanceof Mistake && !stopped) {
    await stop()
    throw failure
  }
  if (!stopped) {
    welcome(supervisor, plan, settings, words)
    await supervisor.watch()
  }
  await stop()
  console.log('Stopped.')
}

/** @returns why the appliance cannot start, or undefined */
async function obstacle(plan: Layout, settings: Settings, words: Words): Promise<string | undefined> {
  const { data } = settings
  const problem = portProblem(settings, words) ?? directoryProblem(data, plan.dataDirectory, words)
  if (problem) return problem
  const running = supervisorPid(plan)
  const down = commandFor(words, 'down', settings)
  if (running) return `The appliance in ${data} is already running, pid ${running}; ${down} stops it.`
  const kept = keptConfigProblem(plan, data, words)
  if (kept) return kept
  const busy = await busyPorts(plan.nodes)
  if (busy.length === 0) return undefined
  const elsewhere = commandFor(words, 'up', {
    port: 7001,
    sentinelPort: 27001,
    data: otherDirectory(plan, data),
  })
  const hint = orphans(plan.nodes).length
    ? `Nodes of an earlier run are still there; ${down} stops them.`
    : `Nothing was started; choose other ports, for example: ${elsewhere}.`
  return [...busy, hint].join('\n')
}

/**
 * Stops when the program that started us has ended, for cases without a signal: make does not inform its
 * children when it is killed, or when a terminal is closed in which only make leads a process group. Then our
 * parent process changes, or a terminal no longer is one.
 */
function stopWithStarter(stop: () => Promise<void>, fromMake: boolean): void {
  const parent = fromMake ? process.ppid : undefined
  const terminals = [0, 1, 2].filter(isatty)
  const look = setInterval(() => {
    if ((parent === undefined || process.ppid === parent) && terminals.every(isatty)) return
    clearInterval(look)
    void stop()
  }, starterPollMs)
  look.unref()
}

/** A directory with configurations is tied to their ports. */
function otherDirectory({ nodes }: Layout, data: string): string {
  return nodes.some(node => existsSync(node.configPath)) ? `${data}-2` : data
}

function welcome(supervisor: Supervisor, plan: Layout, settings: Settings, words: Words): void {
  const down = commandFor(words, 'down', { ...settings, data: plan.dataDirectory })
  const header = ['ROLE', 'ADDRESS', 'PID', 'CONTROL PLANE', 'LOG']
  const rows = supervisor.endpoints().map(row => row.with(4, fromHere(row[4] ?? '')))
  printTable([header, ...rows])
  const primary = supervisor.primaryProcess
  const watching = plan.nodes.filter(node => node.kind === 'sentinel')
  const sentinels = watching.map(node => node.port)
  console.log(`\n${describeMode(supervisor.mode, words)}`)
  console.log(`\nOpen the dashboard: ${pageLink(watching[0]!)}`)
  if (words.program === 'holdfast') console.log(`Or ask: holdfast status ${host}:${settings.sentinelPort}`)
  console.log(
    `\nTry it: ${words.client} -p ${primary?.node.port} set greeting hello, then kill -9 ${primary?.pid} ` +
      'and watch here how the sentinels promote a replica and the dead node returns as one.',
  )
  console.log(
    `Clients ask the sentinels on ${sentinels.join(', ')} for ${masterName}; ` +
      `Ctrl-C here, or ${down} elsewhere, stops everything.\n`,
  )
}

/** As it is typed here; a path that leads out of this directory stays whole. */
function fromHere(path: string): string {
  const way = relative(process.cwd(), path)
  return way.startsWith('..') ? path : way
}

function printTable(rows: string[][]): void {
  const widths = rows[0]?.map((_, column) => Math.max(...rows.map(row => row[column]?.length ?? 0))) ?? []
  console.log('')
  for (const row of rows) {
    console.log(trimEnd(row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('   ')))
  }
}
