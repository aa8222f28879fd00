/*
 * One node of the appliance as a child process.
 *
 * It leads its own session, so Ctrl-C in the terminal reaches only the supervisor, which then stops the nodes
 * in order. Its output goes to its log file, including the last words of a crash.
 */

import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { trimEnd } from '../../shared/bytes/ascii.ts'
import { entryPoint } from '../become.ts'
import { removePid, writePid } from '../core/local/directory.ts'
import type { Program } from '../core/local/layout.ts'
import { HeldSockets } from './held-sockets.ts'

/** A server saves its data before it ends. */
const stopPatienceMs = 120_000
/** It goes on instead while it cannot save, or while a full sync has left it without an append only file. */
const askAgainMs = 3000

export class NodeProcess {
  readonly node: Program
  /** Called when the process ends without a request; `why` reads like `was killed by SIGKILL`. */
  onDeath: (why: string) => void = () => {}
  /** When it was last started, by `performance.now()`. */
  startedAt = 0
  private readonly sockets = new HeldSockets()
  private child: ChildProcess | undefined
  private stopping = false

  constructor(node: Program) {
    this.node = node
  }

  get pid(): number | undefined {
    return this.child?.pid
  }

  start(): void {
    const { kind, configPath, logPath, directory, pidPath } = this.node
    this.startedAt = performance.now()
    const held = kind === 'proxy' ? this.sockets.descriptorsFor(this.node) : []
    const log = openSync(logPath, 'a')
    const child = spawn(process.execPath, [entryPoint(kind), configPath], {
      cwd: directory,
      detached: true,
      stdio: ['ignore', log, log, ...held],
      env: {
        ...process.env,
        LISTEN_FDS: held.length > 0 ? `${held.length}` : undefined,
        LISTEN_PID: undefined,
      },
    })
    closeSync(log)
    this.child = child
    if (child.pid !== undefined) writePid(pidPath, child.pid)
    child.once('exit', (code, signal) =>
      this.ended(signal ? `was killed by ${signal}` : `exited with code ${code}`),
    )
    child.once('error', error => this.ended(`could not be started: ${error.message}`))
  }

  /** Asks the process to end and waits until it has; sends SIGKILL if it takes too long. */
  async stop(): Promise<void> {
    this.stopping = true
    this.sockets.close()
    const child = this.child
    if (!child) return
    const ended = new Promise<void>(resolve => child.once('exit', () => resolve()))
    child.kill('SIGTERM')
    const reminder = setInterval(() => child.kill('SIGTERM'), askAgainMs)
    const impatience = setTimeout(() => {
      console.log(`${this.node.name} does not stop; killing it. See ${this.node.logPath}`)
      child.kill('SIGKILL')
    }, stopPatienceMs)
    await ended
    clearInterval(reminder)
    clearTimeout(impatience)
  }

  lastWords(lines: number): string {
    return trimEnd(readFileSync(this.node.logPath, 'utf8')).split('\n').slice(-lines).join('\n')
  }

  private ended(why: string): void {
    if (!this.child) return
    this.child = undefined
    removePid(this.node.pidPath)
    if (!this.stopping) this.onDeath(why)
  }
}
