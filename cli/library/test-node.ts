/*
 * A server, sentinel or proxy of a test. It is started like a daemon, which reports through a pipe when it is
 * ready: that depends on no directive, and cannot be the answer of another program on the same port.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { trimEnd } from '../../shared/bytes/ascii.ts'
import { DAEMON_MARK, READY, REPORT_PIPE, readReport } from '../../shared/io/process/daemon-report.ts'
import { entryPoint, type Program } from '../become.ts'
import { host } from '../core/local/layout.ts'
import type { Directives, Server } from './api.d.ts'
import { configText } from './options.ts'
import type { Reservation } from './ports.ts'
import type { Workspace } from './workspace.ts'

const LOG_LINES = 20

interface Plan {
  readonly kind: Program
  /** For messages and the directory: `server-1`. */
  readonly name: string
  readonly reservation: Reservation
  readonly password: string | undefined
  /** A directory of the user's. */
  readonly dir?: string | undefined
  readonly config: Directives
  readonly timeoutMs: number
  /** Called when the node has been stopped for good. */
  readonly afterStop?: () => Promise<void>
}

interface Run {
  readonly child: ChildProcess
  /** Resolves with words like `exited with code 1`. */
  readonly ended: Promise<string>
}

export class TestNode implements Server {
  readonly kind: Program
  readonly name: string
  readonly host = host
  readonly port: number
  readonly dir: string
  readonly #plan: Plan
  readonly #workspace: Workspace
  readonly #directory: string
  #run: Run | undefined
  #paused = false
  /** Kills, restarts and the stop happen one after the other. */
  #changes: Promise<unknown> = Promise.resolve()
  #stopped: Promise<void> | undefined
  #lastLog: string | undefined

  constructor(workspace: Workspace, plan: Plan) {
    this.kind = plan.kind
    this.name = plan.name
    this.port = plan.reservation.port
    this.#plan = plan
    this.#workspace = workspace
    this.#directory = join(workspace.directory, plan.name)
    this.dir = plan.dir ?? this.#directory
    // A client of the proxy logs in to the servers.
    const requirepass = plan.kind === 'proxy' ? undefined : plan.password
    const own = { bind: host, port: this.port, pidfile: this.#file('pid'), requirepass }
    mkdirSync(this.#directory)
    writeFileSync(this.#file('conf'), configText(own) + configText(plan.config))
    writeFileSync(this.#file('log'), '')
  }

  get url(): string {
    const { password } = this.#plan
    const user = password === undefined ? '' : `default:${encodeURIComponent(password)}@`
    return `redis://${user}${host}:${this.port}`
  }

  get options(): Server['options'] {
    const { password } = this.#plan
    return { host, port: this.port, ...(password === undefined ? {} : { password }) }
  }

  get pid(): number | undefined {
    return this.#run?.child.pid
  }

  /** Whether the node can be expected to answer. */
  get active(): boolean {
    return this.#run !== undefined && !this.#paused
  }

  log(): string {
    return this.#lastLog ?? readFileSync(this.#file('log'), 'utf8')
  }

  /** The end of the log, for an error's message. */
  lastWords(): string {
    const lines = trimEnd(this.log()).split('\n').slice(-LOG_LINES)
    return `The log of ${this.name} ends with:\n${lines.join('\n')}`
  }

  kill(): Promise<void> {
    return this.#inTurn(() => this.#end('SIGKILL'))
  }

  restart(): Promise<void> {
    return this.#inTurn(async () => {
      await this.#end('SIGTERM')
      await this.#start()
    })
  }

  pause(): void {
    if (this.#run === undefined) throw new Error(`${this.name} cannot be paused: it is not running.`)
    this.#paused = this.#run.child.kill('SIGSTOP')
  }

  resume(): void {
    this.#run?.child.kill('SIGCONT')
    this.#paused = false
  }

  stop(): Promise<void> {
    const { dir, reservation, afterStop } = this.#plan
    this.#stopped ??= this.#inTurn(async () => {
      try {
        await this.#end(dir === undefined ? 'SIGKILL' : 'SIGTERM')
        this.#lastLog = this.log()
      } finally {
        reservation.release()
        await afterStop?.()
      }
    })
    return this.#stopped
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  #file(ending: string): string {
    return join(this.#directory, `${this.kind}.${ending}`)
  }

  #inTurn(change: () => Promise<void>): Promise<void> {
    const done = this.#changes.then(change)
    this.#changes = done.catch(() => {})
    return done
  }

  async #start(): Promise<void> {
    if (this.#lastLog !== undefined) throw new Error(`${this.name} cannot be restarted after stop().`)
    const { child, ended } = this.#spawn()
    const outcome = readReport(child.stdio[REPORT_PIPE] as Readable).then(report =>
      report === READY ? READY : ended,
    )
    const why = await this.#inTime(outcome)
    child.unref()
    if (why === READY) return
    await this.#end('SIGKILL')
    const what = why ?? `was not ready within ${this.#plan.timeoutMs} ms`
    throw new Error(`Holdfast's ${this.name} did not start: it ${what}. ${this.lastWords()}`)
  }

  #spawn(): Run {
    // The options of the test's Node, such as loaders and debuggers, are not meant for the server's.
    const env = { ...process.env, NODE_OPTIONS: '', NODE_V8_COVERAGE: '', [DAEMON_MARK]: '1' }
    const log = openSync(this.#file('log'), 'a')
    const child = spawn(process.execPath, [entryPoint(this.kind), this.#file('conf')], {
      cwd: this.dir,
      detached: true,
      env,
      stdio: ['ignore', log, log, 'pipe'],
    })
    closeSync(log)
    this.#workspace.adopt(child)
    const ended = new Promise<string>(resolve => {
      child.on('error', error => resolve(`could not be run: ${error.message}`))
      child.once('exit', (code, signal) =>
        resolve(signal ? `was killed by ${signal}` : `exited with code ${code}`),
      )
    }).finally(() => {
      this.#run = undefined
      this.#paused = false
    })
    this.#run = { child, ended }
    return this.#run
  }

  async #end(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    if (this.#run === undefined) return
    const { child, ended } = this.#run
    child.ref()
    child.kill(signal)
    this.resume()
    if (signal === 'SIGKILL') return void (await ended)
    if ((await this.#inTime(ended)) !== undefined) return
    await this.#end('SIGKILL')
    const { timeoutMs } = this.#plan
    throw new Error(
      `${this.name} did not shut down within ${timeoutMs} ms and was killed. ${this.lastWords()}`,
    )
  }

  /** @returns undefined at the timeout */
  #inTime(work: Promise<string>): Promise<string | undefined> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => resolve(undefined), this.#plan.timeoutMs)
      work.then(resolve, reject).finally(() => clearTimeout(timer))
    })
  }
}
