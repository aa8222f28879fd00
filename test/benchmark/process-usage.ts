/* The resources that a process has used, as the kernel reports them in /proc (Linux only). */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

/** The kernel's unit for CPU time. */
const tickUs = 10_000

/** The name of the process, in parentheses, may contain spaces; the fields after it do not. */
const fieldsOf = (stat: string): string[] => stat.slice(stat.lastIndexOf(')') + 2).split(' ')

/** User and system time of all its threads so far, in microseconds, but in steps of 10 ms. */
function sampledUs(pid: number): [number, number] {
  const fields = fieldsOf(readFileSync(`/proc/${pid}/stat`, 'latin1'))
  return [Number(fields[11]) * tickUs, Number(fields[12]) * tickUs]
}

/** Their sum. */
export function cpuUs(pid: number): number {
  const [user, system] = sampledUs(pid)
  return user + system
}

export interface CpuTimes {
  /** Exact, of the threads that exist. */
  allUs: number
  mainThreadUs: number
  /** In steps of 10 ms. */
  userUs: number
  systemUs: number
}

export function cpuTimes(pid: number): CpuTimes {
  const ranUs = (thread: string | number) => threadTimes(`/proc/${pid}/task/${thread}/schedstat`).ran * 1000
  const allUs = readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => sum + ranUs(thread), 0)
  const [userUs, systemUs] = sampledUs(pid)
  return { allUs, mainThreadUs: ranUs(pid), userUs, systemUs }
}

/** With its threads that have ended, and with its forks. */
export function familyCpuUs(pid: number): number {
  const stat = (of: number | string) => fieldsOf(ofThread(`/proc/${of}/stat`)).map(Number)
  const own = stat(pid)
  const all = readdirSync('/proc').filter(name => /^\d+$/.test(name))
  // The nodes of a supervisor lead groups of their own.
  const forks = all.map(stat).filter(([, parent, group]) => parent === pid && group === own[2])
  const ticks = forks.reduce((sum, fork) => sum + fork[11]! + fork[12]!, own[13]! + own[14]!)
  return Math.max(cpuTimes(pid).allUs, cpuUs(pid)) + ticks * tickUs
}

/** `allUs` once all threads sleep, or after a second: the kernel's figure for a running thread lags. */
export async function restingCpuUs(pid: number): Promise<number> {
  const threads = readdirSync(`/proc/${pid}/task`).map(thread => `/proc/${pid}/task/${thread}`)
  const runs = (thread: string) => ofThread(`${thread}/stat`).includes(') R ')
  for (let tries = 0; tries < 1000 && threads.some(runs); tries++) await sleep(1)
  return threads.reduce((sum, thread) => sum + threadTimes(`${thread}/schedstat`).ran * 1000, 0)
}

export function cpuTimesSince(pid: number, before: CpuTimes): CpuTimes {
  const times = cpuTimes(pid)
  for (const name of Object.keys(times) as (keyof CpuTimes)[]) times[name] -= before[name]
  return times
}

/** How long the host has kept this virtual machine's processors waiting so far, in milliseconds. */
export function stolenMs(): number {
  return (Number(readFileSync('/proc/stat', 'latin1').split(/ +/, 9)[8]) * tickUs) / 1000
}

/** What the scheduler reports about a thread so far, in milliseconds. */
export interface ThreadTimes {
  ran: number
  /** Ready to run, but without a processor. */
  queued: number
}

/** Empty for a thread that has ended since it was listed. */
function ofThread(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    if (existsSync(dirname(path)) && (error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
    return ''
  }
}

function threadTimes(path: string): ThreadTimes {
  const [ran = 0, queued = 0] = ofThread(path).split(' ').map(Number)
  return { ran: ran / 1e6, queued: queued / 1e6 }
}

/** For the main thread of a process. */
export const mainThreadTimes = (pid: number): ThreadTimes => threadTimes(`/proc/${pid}/task/${pid}/schedstat`)

/** For the calling thread. */
export const ownThreadTimes = (): ThreadTimes => threadTimes('/proc/thread-self/schedstat')

/** Resident set size in bytes. */
export const rssBytes = (pid: number): number => statusBytes(pid, 'VmRSS')

/** Without the pages of files. */
export const privateBytes = (pid: number): number => statusBytes(pid, 'RssAnon')

/** A page that several processes share is divided among them. */
export const pssBytes = (pid: number): number => statusBytes(pid, 'Pss', 'smaps_rollup')

/** The largest resident size that it has had. */
export const peakRssBytes = (pid: number): number => statusBytes(pid, 'VmHWM')

function statusBytes(pid: number, field: string, file = 'status'): number {
  const status = readFileSync(`/proc/${pid}/${file}`, 'latin1')
  return Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(status)?.[1]) * 1024
}

/** The resident set size when it has stopped changing, or after five seconds. */
export async function settledRssBytes(pid: number): Promise<number> {
  let last = rssBytes(pid)
  for (let same = 0, tries = 0; same < 3 && tries < 20; tries++) {
    await sleep(250)
    const now = rssBytes(pid)
    same = Math.abs(now - last) < 1024 * 1024 ? same + 1 : 0
    last = now
  }
  return last
}
