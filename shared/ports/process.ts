/** The process that a server runs in. */

export interface Certificate {
  /** In hexadecimal. */
  readonly serial: string
  /** Wall-clock ms. */
  readonly expiresAt: number
  /** Missing if only the end is known. */
  readonly lifeMs?: number
}

/**
 * The certificates in use: shown to clients, shown to other servers, the trusted CA that expires first, and
 * the first to expire of those that vouch for the server's.
 */
export type Certificates = Readonly<Record<'server' | 'client' | 'ca' | 'issuer', Certificate | null>>

/** Bytes. A disk without a free inode has none free. */
export interface DiskSpace {
  readonly path: string
  readonly free: number
  readonly total: number
}

/** The shares of the last seconds in which the main thread had a processor, and waited for one. */
export interface CpuShares {
  readonly running: number
  readonly waiting: number
}

/** What the machine has left, as of some seconds ago. Null stands for unknown. */
export interface Resources {
  readonly disk: DiskSpace | null
  /** Begins to measure the disks out of turn. `diskChecks` counts the finished measurements of `disk`. */
  checkDisk(): void
  readonly diskChecks: number
  readonly backupDisk: DiskSpace | null
  readonly cpu: CpuShares | null
  /** Bytes, of all processes in the container or else on the host; `used` is 0 if it is unknown. */
  readonly memory: { readonly used: number; readonly limit: number }
}

/** What the operator or a cgroup lets the process take. */
export interface MemoryLimit {
  readonly bytes: number
  /** By HOLDFAST_MEMORY_LIMIT, as in the chart's pods. */
  readonly isGiven: boolean
}

export interface ProcessInfo {
  pid: number
  rss: number
  /** Seconds. */
  cpuUser: number
  cpuSystem: number
  /** CPU seconds of the main thread alone. */
  cpuUserMain: number
  cpuSystemMain: number
  heapUsed: number
  executable: string
  configFile: string
  os: string
  totalMemory: number
  /** Null or missing if there is only the memory of the machine. */
  memoryLimit?: MemoryLimit | null
  nodeVersion: string
  /** Holdfast's own version, the first eight characters of the commit, and both in one string. */
  version: string
  commit: string
  buildId: string
  /** Null or missing while nothing uses TLS. */
  certificates?: Certificates | null
  resources?: Resources | undefined
}

export type ShutdownSignal = 'SIGTERM' | 'SIGINT'

export interface Process {
  readonly pid: number
  /**
   * Changes when the host reboots or loses power, and so forgets what was written but not synced; stays when
   * only the process ends. '' if the system does not tell.
   */
  readonly bootId: string
  readonly hostName: string
  /** The name that it announces for its host, which in a container is not `hostName`. */
  readonly machine?: string
  /** The same for the zone of that host. */
  readonly zone?: string
  info(): ProcessInfo
  /** Calls `done` when the supervisor lets that member of a sync set end. */
  readonly askToLeave?: (memberId: string, leader: { host: string; port: number }, done: () => void) => void
  /** Ends the process. A simulated one returns from this and the next two: the caller does nothing more. */
  exit(code: number): void
  /** Replaces the process, after `delayMs`, by a new one with the same arguments. */
  restart(delayMs: number): void
  /** Ends the process with the signal of a segmentation fault. */
  fault(): void
  /** Blocks the process. */
  sleep(ms: number): void
  /** Handles these signals from now on, and ignores the hang-up of a terminal. */
  onSignal(handle: (signal: ShutdownSignal) => void): void
  /** Writes the pid file, if there is to be one; returns its path, '' for none. */
  writePidFile(): string
  /** Tells the init system what the server is doing, and that it is shutting down. */
  reportStatus(text: string): void
  reportStopping(): void
}
