/** The real process: its figures, signals, exit, and the init system that started it. */
import { readFileSync } from 'node:fs'
import { arch, hostname, release, totalmem, type } from 'node:os'
import type { ConfigStore } from '../../../shared/config/store.ts'
import type { Build } from '../../../shared/io/log/startup.ts'
import { writePidFile } from '../../../shared/io/process/process-marks.ts'
import type { Supervision } from '../../../shared/io/process/supervision.ts'
import type { Log } from '../../../shared/ports/log.ts'
import type { Process, ProcessInfo } from '../../../shared/ports/process.ts'

const MICROS = 1e-6
const UUID_LENGTH = 36

const startDirectory = workingDirectory()

function workingDirectory(): string {
  try {
    return process.cwd()
  } catch {
    return '.'
  }
}

/** Relative paths among the arguments were meant there, and `dir` has led elsewhere. */
function returnToStart(): void {
  try {
    process.chdir(startDirectory)
  } catch {
    // It is gone; absolute paths still work.
  }
}

/** `beforeEnd` is called before an exit or a restart. */
export function systemProcess(
  store: ConfigStore,
  log: Log,
  supervision: Supervision,
  info: () => ProcessInfo,
  beforeEnd: () => void,
): Process {
  return {
    pid: process.pid,
    bootId: bootId(),
    hostName: hostname(),
    info,
    exit(code) {
      beforeEnd()
      process.exit(code)
    },
    restart(delayMs) {
      beforeEnd()
      sleep(delayMs)
      const argv = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
      returnToStart()
      process.execve!(process.execPath, argv, process.env)
    },
    fault: () => process.kill(process.pid, 'SIGSEGV'),
    sleep,
    onSignal(handle) {
      process.on('SIGHUP', () => {})
      for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => handle(signal))
    },
    writePidFile: () => writePidFile(store, log),
    reportStatus: text => supervision.status(text),
    reportStopping: () => supervision.stopping(),
  }
}

/** Linux has one; containers share that of their host. */
function bootId(): string {
  try {
    return readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').slice(0, UUID_LENGTH)
  } catch {
    return ''
  }
}

function sleep(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
}

/** `configFile` is an absolute path, or '' for none. */
export function processInfo({ version, commit }: Build, configFile: string): ProcessInfo {
  const memory = process.memoryUsage()
  const cpu = process.cpuUsage()
  const main = process.threadCpuUsage()
  return {
    pid: process.pid,
    rss: memory.rss,
    cpuUser: cpu.user * MICROS,
    cpuSystem: cpu.system * MICROS,
    cpuUserMain: main.user * MICROS,
    cpuSystemMain: main.system * MICROS,
    heapUsed: memory.heapUsed,
    executable: process.argv[1] ?? process.execPath,
    configFile,
    os: `${type()} ${release()} ${arch() === 'x64' ? 'x86_64' : arch()}`,
    totalMemory: totalmem(),
    nodeVersion: process.versions.node,
    version,
    commit,
    buildId: `${version}-${commit}`,
  }
}
