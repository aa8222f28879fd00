/** The process that a server runs in. */

export interface Certificate {
  /** In hexadecimal. */
  readonly serial: string
  /** Wall-clock ms. */
  readonly expiresAt: number
}

/** The certificates in use: shown to clients, shown to other servers, and the CA that expires first. */
export type Certificates = Readonly<Record<'server' | 'client' | 'ca', Certificate | null>>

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
  /** Null or missing while nothing uses TLS. */
  certificates?: Certificates | null
}
