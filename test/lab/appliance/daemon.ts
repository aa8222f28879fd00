// A server or sentinel on a host of the lab, with a configuration file, a data directory and a log.
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync, rmSync, writeFileSync } from 'node:fs'
import type { Host } from '../network.ts'
import { Connection } from './connection.ts'

export class Daemon {
  readonly host: Host
  readonly port: number
  readonly connection: Connection
  private readonly command: readonly string[]
  private readonly path: string
  private child: ChildProcess | undefined

  /** @param path of the data directory; the configuration and the log lie beside it */
  constructor(host: Host, port: number, command: readonly string[], path: string, config: readonly string[]) {
    this.host = host
    this.port = port
    this.connection = new Connection(host.address, port)
    this.command = command
    this.path = path
    const common = [`bind ${host.address}`, `port ${port}`, 'protected-mode no', `dir "${path}"`]
    writeFileSync(`${path}.conf`, `${[...common, ...config].join('\n')}\n`)
  }

  get pid(): number {
    return this.child!.pid!
  }

  get isRunning(): boolean {
    return this.child?.exitCode === null && this.child.signalCode === null
  }

  start(): void {
    mkdirSync(this.path, { recursive: true })
    const log = openSync(`${this.path}.log`, 'a')
    this.child = this.host.spawn([...this.command, `${this.path}.conf`], { stdio: ['ignore', log, log] })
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

  /** Deletes all that it has stored, except its configuration file. */
  loseDisk(): void {
    rmSync(this.path, { recursive: true, maxRetries: 5 })
  }
}
