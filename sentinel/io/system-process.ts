/** The sentinel's process. It ends by SIGTERM, SIGINT or SHUTDOWN, with Redis's log lines and exit code 0. */

import { rmSync } from 'node:fs'
import { arch, release, type } from 'node:os'
import type { ProcessLog } from '../../shared/io/log/log.ts'
import type { Build } from '../../shared/io/log/startup.ts'
import { ResourceGauge } from '../../shared/io/process/resources.ts'
import type { Supervision } from '../../shared/io/process/supervision.ts'
import type { Tls } from '../../shared/io/tls/tls.ts'
import type { LogLevel } from '../../shared/ports/log.ts'
import type { ProcessInfo } from '../engine/sentinel.ts'
import type { SentinelProcess } from '../node/ports.ts'

const MICROS = 1e-6

export class SystemProcess implements SentinelProcess {
  private readonly resources = new ResourceGauge()
  private readonly configFile: string
  private readonly build: Build
  private readonly log: ProcessLog
  private readonly supervision: Supervision
  private pidfile = ''
  private close: () => void = () => {}
  private stopping = false

  /** `configFile` is absolute. */ private readonly tls: Tls

  constructor(configFile: string, build: Build, log: ProcessLog, supervision: Supervision, tls: Tls) {
    this.tls = tls
    this.configFile = configFile
    this.build = build
    this.log = log
    this.supervision = supervision
  }

  /** Installs the signals. A shutdown calls `close` and removes `pidfile`, unless that is ''. */
  onShutdown(pidfile: string, close: () => void): void {
    this.pidfile = pidfile
    this.close = close
    for (const signal of ['SIGTERM', 'SIGINT'] as const) {
      process.on(signal, () => {
        this.log.warning(`Received ${signal} scheduling shutdown...`)
        this.shutdown()
      })
    }
    process.on('SIGHUP', () => {})
  }

  info(): ProcessInfo {
    const cpu = process.cpuUsage()
    return {
      pid: process.pid,
      certificates: this.tls.certificates,
      resources: this.resources,
      cpuUser: cpu.user * MICROS,
      cpuSystem: cpu.system * MICROS,
      executable: process.argv[1] ?? process.execPath,
      configFile: this.configFile,
      os: `${type()} ${release()} ${arch() === 'x64' ? 'x86_64' : arch()}`,
      nodeVersion: process.versions.node,
      heapUsed: process.memoryUsage().heapUsed,
      version: this.build.version,
      commit: this.build.commit,
    }
  }

  setLogLevel(level: LogLevel): void {
    this.log.level = level
  }

  shutdown(): void {
    if (this.stopping) return
    this.stopping = true
    const { log } = this
    setImmediate(() => {
      log.warning('User requested shutdown...')
      this.supervision.stopping()
      this.close()
      if (this.pidfile !== '') {
        log.notice('Removing the pid file.')
        rmSync(this.pidfile, { force: true })
      }
      log.warning('Sentinel is now ready to exit, bye bye...')
      this.exit(0)
    })
  }

  exit(code: number): void {
    process.exit(code)
  }
}
