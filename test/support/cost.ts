/*
 * Measures what each file of tests costs, for the table that ends a run (.ci/supervise.ts). Without Linux's
 * /proc that is only the CPU time of the worker itself.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { afterAll, TestRunner } from 'vitest'

const TICKS_PER_SECOND = 100
/** A process that lives this long is always counted. */
const LOOK_MS = 200

/** The numbers of /proc/<pid>/stat after the name, or none if the process has ended. */
function statOf(pid: number): number[] {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'latin1').split(') ').at(-1)!.split(' ').map(Number)
  } catch {
    return []
  }
}

/** With all descendants that have ended and were waited for. */
function cpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  const [childUser = 0, childSystem = 0] = statOf(process.pid).slice(13)
  return (user + system) / 1e6 + (childUser + childSystem) / TICKS_PER_SECOND
}

let processes = 0
let isOurs = new Map([[process.pid, true]])

/** Counts descendants, so also the servers that `up` or a script has started. */
function look(): void {
  const known = isOurs
  isOurs = new Map()
  const pids = readdirSync('/proc').map(Number).filter(Boolean)
  for (const pid of pids.sort((a, b) => a - b)) {
    const parent = known.has(pid) ? 0 : statOf(pid)[1]!
    const isNew = (known.get(parent) ?? isOurs.get(parent)) === true
    if (isNew) processes++
    isOurs.set(pid, known.get(pid) ?? isNew)
  }
}

const { meta } = TestRunner.getCurrentSuite().file
const before = { cpuSeconds: cpuSeconds(), seconds: process.uptime() }
const timer = existsSync('/proc/self') ? setInterval(look, LOOK_MS).unref() : undefined

// The first hook to be declared is the last to run.
afterAll(() => {
  clearInterval(timer)
  meta.cost = {
    cpuSeconds: cpuSeconds() - before.cpuSeconds,
    seconds: process.uptime() - before.seconds,
    processes,
  }
})
