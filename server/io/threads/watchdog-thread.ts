/** The program of the thread that `watchdog-port.ts` starts. */
import { readFileSync } from 'node:fs'
import type { ConnectionOptions } from 'node:tls'
import { parentPort, workerData } from 'node:worker_threads'
import { Dialled } from '../../../shared/io/net/dialled.ts'
import { SystemTimers } from '../../../shared/io/timers.ts'
import { keyedBy } from '../../../shared/io/tls/link-key.ts'
import type { Network } from '../../../shared/ports/network.ts'
import { RunningRequest } from '../../engine/proxied/running-request.ts'
import { type ServingThread, Watchdog } from '../../node/busy/watchdog.ts'
import type { Instruction } from './watchdog-port.ts'

/** The unit in which Linux reports a thread's processor time, us. */
const TICK_US = 10_000

const [pulsedAt, busyTotalMs, cells]: [BigInt64Array, BigInt64Array, Float64Array] = workerData
let secure: ConnectionOptions | null = null
let watchdog: Watchdog | null = null
/** What the last call of `isWorking` has seen. */
let last = { pulse: 0n, ticks: 0 }

/** The serving thread's state and processor time. Without /proc, the time of all threads but this one. */
function usage(): { isRunnable: boolean; ticks: number } {
  try {
    const stat = readFileSync(`/proc/self/task/${process.pid}/stat`, 'latin1')
    // The fields after the name, which may contain anything: state, ..., utime, stime.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    return { isRunnable: fields[0] === 'R', ticks: Number(fields[11]) + Number(fields[12]) }
  } catch {
    const [all, own] = [process.cpuUsage(), process.threadCpuUsage()]
    return { isRunnable: false, ticks: (all.user + all.system - own.user - own.system) / TICK_US }
  }
}

const serving: ServingThread = {
  running: new RunningRequest(cells),
  sincePulseMs: () => Number(process.hrtime.bigint() - Atomics.load(pulsedAt, 0)) / 1e6,
  isWorking() {
    const { isRunnable, ticks } = usage()
    const pulse = Atomics.load(pulsedAt, 0)
    const hasRun = pulse === last.pulse && ticks - last.ticks >= 1
    last = { pulse, ticks }
    return isRunnable || hasRun
  },
  wasBusy: ms => Atomics.add(busyTotalMs, 0, BigInt(Math.round(ms))),
  warn: text => parentPort!.postMessage(text),
}

const network: Pick<Network, 'dial'> = { dial: (to, events) => new Dialled(to, secure, events) }

function optionsOf(given: NonNullable<Instruction['secure']>): ConnectionOptions {
  if ('length' in given) return keyedBy(given)
  return {
    rejectUnauthorized: true,
    checkServerIdentity: () => undefined,
    secureContext: process.getBuiltinModule('node:tls').createSecureContext(given),
  }
}

parentPort!.on('message', ({ orders, secure: given }: Instruction) => {
  secure = given && optionsOf(given)
  watchdog ??= new Watchdog(orders, serving, network, new SystemTimers())
  watchdog.orders = orders
})
