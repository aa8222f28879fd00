// A server or sentinel on a host of the lab, with a configuration file, a data directory and a log.
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import {
  closeSync,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { SlowDisk } from '../../support/slow-disk.ts'
import { until } from '../clock.ts'
import type { Host } from '../network.ts'
import { Connection } from './connection.ts'

export class Daemon {
  readonly host: Host
  readonly port: number
  readonly connection: Connection
  /** Holds its data, configuration and log. */
  readonly disk: SlowDisk | undefined
  readonly path: string
  private readonly command: readonly string[]
  private child: ChildProcess | undefined
  /** Where the lines of its last start begin. */
  private logOffset = 0

  /** @param path of the data directory; the configuration and the log lie beside it */
  constructor(
    host: Host,
    port: number,
    command: readonly string[],
    path: string,
    config: readonly string[],
    diskLibrary?: string,
  ) {
    this.host = host
    this.port = port
    this.connection = new Connection(host.address, port)
    this.disk = diskLibrary === undefined ? undefined : new SlowDisk(diskLibrary, `${path}.disk`)
    this.command = command
    this.path = path
    const common = [`bind ${host.address}`, `port ${port}`, 'protected-mode no', `dir "${path}"`]
    writeFileSync(`${path}.conf`, `${[...common, ...config].join('\n')}\n`)
  }

  get logPath(): string {
    return `${this.path}.log`
  }

  get pid(): number {
    return this.child!.pid!
  }

  get isRunning(): boolean {
    return this.child?.exitCode === null && this.child.signalCode === null
  }

  /** How long its last start took to load the files, as its log says; NaN if it has loaded none. */
  get loadMs(): number {
    const log = readFileSync(this.logPath, 'latin1').slice(this.logOffset)
    return 1000 * Number(/DB loaded from (?:append only file|disk): ([\d.]+)/.exec(log)?.[1])
  }

  start(): void {
    mkdirSync(this.path, { recursive: true })
    const log = openSync(this.logPath, 'a')
    this.logOffset = fstatSync(log).size
    this.child = this.host.spawn([...this.command, `${this.path}.conf`], {
      stdio: ['ignore', log, log],
      env: { ...process.env, ...this.disk?.env },
    })
    closeSync(log)
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.child!.kill(signal)
  }

  async kill(): Promise<void> {
    if (!this.isRunning) return
    this.child!.kill('SIGKILL')
    await once(this.child!, 'exit')
  }

  /** Rewrites its append only file. */
  async rewrite(patienceMs?: number): Promise<void> {
    const { connection } = this
    const untilIdle = () =>
      until(async () => {
        const { aof_rewrite_in_progress, aof_rewrite_scheduled } = await connection.info()
        const isIdle = aof_rewrite_in_progress === '0' && aof_rewrite_scheduled === '0'
        return isIdle ? undefined : 'the append only file is still being rewritten'
      }, patienceMs)
    await untilIdle()
    await connection.demand('BGREWRITEAOF')
    await untilIdle()
  }

  /** Deletes all that it has stored, except its configuration file and its place in a cluster. */
  loseDisk(): void {
    for (const name of readdirSync(this.path)) {
      if (name !== 'nodes.conf')
        rmSync(join(this.path, name), { recursive: true, force: true, maxRetries: 5 })
    }
  }
}
