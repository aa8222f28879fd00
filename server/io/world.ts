/** What the engine needs from the outside world: facts of the process, small files, sleep; see `World`. */
import { arch, release, totalmem, type } from 'node:os'
import { readFileNow, writeFileNow } from '../../shared/io/file-now.ts'
import type { Build } from '../../shared/io/log/startup.ts'
import type { ProcessFacts } from '../../shared/ports/process.ts'
import type { World } from '../engine/server.ts'

const MICROS = 1e-6

export class SystemWorld implements World {
  /** Absolute path, or '' for none. */
  readonly configFile: string
  tls: Pick<ProcessFacts, 'certificates'> | null
  private readonly build: Build

  constructor(configFile: string, build: Build) {
    this.tls = null
    this.build = build
    this.configFile = configFile
  }

  process(): ProcessFacts {
    const memory = process.memoryUsage()
    const cpu = process.cpuUsage()
    const main = process.threadCpuUsage()
    const { version, commit } = this.build
    return {
      pid: process.pid,
      rss: memory.rss,
      cpuUser: cpu.user * MICROS,
      cpuSystem: cpu.system * MICROS,
      cpuUserMain: main.user * MICROS,
      cpuSystemMain: main.system * MICROS,
      heapUsed: memory.heapUsed,
      executable: process.argv[1] ?? process.execPath,
      configFile: this.configFile,
      os: `${type()} ${release()} ${arch() === 'x64' ? 'x86_64' : arch()}`,
      totalMemory: totalmem(),
      nodeVersion: process.versions.node,
      version,
      commit,
      buildId: `${version}-${commit}`,
      certificates: this.tls?.certificates ?? null,
    }
  }

  writeFile(path: string, bytes: Uint8Array): string | null {
    return writeFileNow(path, bytes)
  }

  readFile(path: string): Uint8Array | null {
    return readFileNow(path)
  }

  fault(): void {
    process.kill(process.pid, 'SIGSEGV')
  }

  sleep(ms: number): void {
    const cell = new Int32Array(new SharedArrayBuffer(4))
    Atomics.wait(cell, 0, 0, ms)
  }
}
