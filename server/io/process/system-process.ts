/** The real process: its figures, signals, exit, and the init system that started it. */
import { openSync, readFileSync, readSync } from 'node:fs'
import { arch, hostname, release, totalmem, type } from 'node:os'
import { getHeapStatistics } from 'node:v8'
import type { ConfigStore } from '../../../shared/config/store.ts'
import { sysctl } from '../../../shared/io/libc.ts'
import type { Build } from '../../../shared/io/log/startup.ts'
import { announcedPlace } from '../../../shared/io/process/machine.ts'
import { writePidFile } from '../../../shared/io/process/process-marks.ts'
import type { Supervision } from '../../../shared/io/process/supervision.ts'
import type { Log } from '../../../shared/ports/log.ts'
import type {
  Certificates,
  MemoryLimit,
  Process,
  ProcessInfo,
  Resources,
} from '../../../shared/ports/process.ts'
import { askToLeave } from './role-channel.ts'

const MICROS = 1e-6
const USUAL_PAGE = 4096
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
    ...announcedPlace(),
    info,
    askToLeave,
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

/** Changes when the machine starts; containers share that of their host. Empty if the system has none. */
export function bootId(): string {
  try {
    return readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').slice(0, UUID_LENGTH)
  } catch {
    return sysctl('kern.bootsessionuuid')
  }
}

function sleep(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
}

let residentBytes: () => number = process.memoryUsage.rss

/** Spends a descriptor on the resident size. Node opens a file for each reading, one that is slow to make. */
export function keepStatmOpen(): void {
  try {
    const file = openSync('/proc/self/statm', 'r')
    const text = Buffer.alloc(128)
    const pages = (): number => {
      const line = text.latin1Slice(0, readSync(file, text, 0, text.length, 0))
      return Number.parseInt(line.slice(line.indexOf(' ')), 10)
    }
    const pageBytes = 2 ** Math.round(Math.log2(process.memoryUsage.rss() / pages()))
    if (pageBytes === USUAL_PAGE) residentBytes = () => pages() * USUAL_PAGE
  } catch {
    // Only Linux has the file.
  }
}

let host: { readonly os: string; readonly totalMemory: number } | null = null

/** Each figure costs a system call, so it is read when it is first asked for. */
export class SystemProcessInfo implements ProcessInfo {
  readonly pid = process.pid
  readonly executable = process.argv[1] ?? process.execPath
  readonly nodeVersion = process.versions.node
  readonly configFile: string
  readonly os: string
  readonly totalMemory: number
  readonly version: string
  readonly commit: string
  readonly buildId: string
  readonly certificates: Certificates | null
  readonly resources: Resources | undefined
  private resident: number | null = null
  private heap: number | null = null
  private cpu: NodeJS.CpuUsage | null = null
  private mainCpu: NodeJS.CpuUsage | null = null

  /** `configFile` is an absolute path, or '' for none. */
  constructor(
    { version, commit }: Build,
    configFile: string,
    certificates: Certificates | null,
    resources?: Resources,
  ) {
    host ??= {
      os: `${type()} ${release()} ${arch() === 'x64' ? 'x86_64' : arch()}`,
      totalMemory: totalmem(),
    }
    this.configFile = configFile
    this.os = host.os
    this.totalMemory = host.totalMemory
    this.version = version
    this.commit = commit
    this.buildId = `${version}-${commit}`
    this.certificates = certificates
    this.resources = resources
  }

  get memoryLimit(): MemoryLimit | null {
    const given = Number(process.env.HOLDFAST_MEMORY_LIMIT)
    if (Number.isSafeInteger(given) && given > 0) return { bytes: given, isGiven: true }
    const bytes = this.resources?.memory.limit ?? this.totalMemory
    return bytes < this.totalMemory ? { bytes, isGiven: false } : null
  }

  get rss(): number {
    return (this.resident ??= residentBytes())
  }

  get heapUsed(): number {
    return (this.heap ??= getHeapStatistics().used_heap_size)
  }

  get cpuUser(): number {
    return (this.cpu ??= process.cpuUsage()).user * MICROS
  }

  get cpuSystem(): number {
    return (this.cpu ??= process.cpuUsage()).system * MICROS
  }

  get cpuUserMain(): number {
    return (this.mainCpu ??= process.threadCpuUsage()).user * MICROS
  }

  get cpuSystemMain(): number {
    return (this.mainCpu ??= process.threadCpuUsage()).system * MICROS
  }
}
