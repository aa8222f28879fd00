/*
 * `make up` and `make down`.
 *
 *   main.ts up <port> <sentinel port> <data folder>
 *   main.ts down <data folder>
 */

import { existsSync } from 'node:fs'
import { relative, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isatty } from 'node:tty'
import { trim, trimEnd } from '../../shared/bytes/ascii.ts'
import { systemReason } from '../../shared/io/config-files.ts'
import { busyPorts } from './busy-ports.ts'
import {
  folderProblem,
  keptConfigProblem,
  pageLink,
  removePid,
  runningPid,
  writeFirstConfigs,
  writePid,
} from './folder.ts'
import { type Given, type Layout, layout, makeCommand, masterName, type Node, portProblem } from './layout.ts'
import { Supervisor } from './supervisor.ts'

const supervisorMark = 'appliance/main.ts'
/** Sentinels, replicas and the primary are stopped one after the other, and servers save their data first. */
const stopPatienceMs = 400_000
const starterPollMs = 500

async function up(given: Given): Promise<void> {
  const { port, sentinelPort, data } = given
  const plan = layout(port, sentinelPort, resolve(data))
  const problem = portProblem(port, sentinelPort) ?? folderProblem(data, plan.dataFolder)
  if (problem) return fail(problem)
  const running = runningPid(plan.pidPath, supervisorMark)
  const down = makeCommand('down', given)
  if (running) return fail(`The appliance in ${data} is already running, pid ${running}; ${down} stops it.`)
  const kept = keptConfigProblem(plan, data)
  if (kept) return fail(kept)
  const busy = await busyPorts(plan.nodes)
  if (busy.length > 0) {
    const elsewhere = makeCommand('up', { port: 7001, sentinelPort: 27001, data: otherFolder(plan, data) })
    const hint = orphans(plan.nodes).length
      ? `Nodes of an earlier run are still there; ${down} stops them.`
      : `Nothing was started; choose other ports, for example: ${elsewhere}.`
    return fail([...busy, hint].join('\n'))
  }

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
  stopWithStarter(stop)

  console.log('Starting three servers and three sentinels ...')
  const whyNot = await supervisor.start()
  if (whyNot !== undefined) {
    await stop()
    return fail(whyNot)
  }
  if (!stopped) {
    welcome(supervisor, plan, down)
    await supervisor.watch()
  }
  await stop()
  console.log('Stopped.')
}

/**
 * Stops when the program that started us has ended, for cases without a signal: make does not inform its
 * children when it is killed, or when a terminal is closed in which only make leads a process group. Then our
 * parent process changes, or a terminal no longer is one.
 */
function stopWithStarter(stop: () => Promise<void>): void {
  const parent = process.env.MAKELEVEL === undefined ? undefined : process.ppid
  const terminals = [0, 1, 2].filter(isatty)
  const look = setInterval(() => {
    if ((parent === undefined || process.ppid === parent) && terminals.every(isatty)) return
    clearInterval(look)
    void stop()
  }, starterPollMs)
  look.unref()
}

/** A directory with configurations is tied to their ports. */
function otherFolder({ nodes }: Layout, data: string): string {
  return nodes.some(node => existsSync(node.configPath)) ? `${data}-2` : data
}

function welcome(supervisor: Supervisor, plan: Layout, down: string): void {
  const header = ['ROLE', 'ADDRESS', 'PID', 'CONTROL PLANE', 'LOG']
  const rows = supervisor.endpoints().map(row => row.with(4, fromHere(row[4] ?? '')))
  printTable([header, ...rows])
  const primary = supervisor.primaryProcess
  const watching = plan.nodes.filter(node => node.kind === 'sentinel')
  const sentinels = watching.map(node => node.port)
  console.log(`\nSee how it is: ${pageLink(watching[0]!)}`)
  console.log(
    `\nTry it: redis-cli -p ${primary?.node.port} set greeting hello, then kill -9 ${primary?.pid} ` +
      'and watch here how the sentinels promote a replica and the dead node returns as one.',
  )
  console.log(
    `Clients ask the sentinels on ${sentinels.join(', ')} for ${masterName}; ` +
      `Ctrl-C here, or ${down} elsewhere, stops everything.\n`,
  )
}

/** As it is typed here; a path that leads out of this folder stays whole. */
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

async function down(data: string): Promise<void> {
  if (trim(data) === '') return fail('DATA is empty: it must name a folder, for example DATA=data.')
  const plan = layout(0, 0, resolve(data))
  const running = runningPid(plan.pidPath, supervisorMark)
  if (running) {
    process.kill(running, 'SIGTERM')
    const gone = await waitUntil(() => runningPid(plan.pidPath, supervisorMark) === undefined)
    return gone ? console.log('Stopped.') : fail(`The appliance, pid ${running}, does not stop.`)
  }
  const left = orphans(plan.nodes)
  if (left.length === 0) return console.log(`No appliance is running in ${data}.`)
  console.log(`The supervisor is gone; stopping what it left: ${left.map(node => node.name).join(', ')}.`)
  // Without a supervisor it is unknown which server is the primary, but it matters only that sentinels stop
  // first.
  for (const kind of ['sentinel', 'server']) {
    const group = left.filter(node => node.kind === kind)
    for (const node of group) {
      const pid = nodePid(node)
      if (pid) process.kill(pid, 'SIGTERM')
    }
    if (!(await waitUntil(() => orphans(group).length === 0))) {
      return fail(`These do not stop: ${orphans(group).map(node => node.name)}.`)
    }
  }
  for (const path of [plan.pidPath, ...left.map(node => node.pidPath)]) removePid(path)
  console.log('Stopped.')
}

/** Nodes that are running without a supervisor. */
function orphans(nodes: Node[]): Node[] {
  return nodes.filter(node => nodePid(node) !== undefined)
}

function nodePid({ pidPath, configPath, folder }: Node): number | undefined {
  return runningPid(pidPath, configPath, folder)
}

async function waitUntil(done: () => boolean): Promise<boolean> {
  for (const limit = performance.now() + stopPatienceMs; performance.now() < limit; await sleep(50)) {
    if (done()) return true
  }
  return done()
}

function fail(why: string): void {
  console.error(why)
  process.exitCode = 1
}

async function run([verb, ...args]: string[]): Promise<void> {
  const [first, second, third] = args
  if (verb === 'up' && third !== undefined) {
    await up({ port: Number(first), sentinelPort: Number(second), data: third })
  } else if (verb === 'down' && first !== undefined) await down(first)
  else fail('usage: main.ts up <port> <sentinel port> <data folder> | down <data folder>')
}

// By default Node opens its debugger to every local user at this signal.
process.on('SIGUSR1', () => {})
try {
  await run(process.argv.slice(2))
} catch (error) {
  const { path } = error as NodeJS.ErrnoException
  fail(`${path === undefined ? 'This does not work' : `${path} cannot be used`}: ${systemReason(error)}.`)
}
