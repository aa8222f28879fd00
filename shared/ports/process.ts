/** The process that a server runs in. */

export interface ProcessFacts {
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
  nodeVersion: string
  /** Holdfast's own version, the first eight characters of the commit, and both in one string. */
  version: string
  commit: string
  buildId: string
}
