/*
 * A server or sentinel as a child process, Holdfast's or a peer's: on a free port, in its own temporary
 * directory, ready when it has replied to PING. Its output is kept. When this process exits, all processes
 * that are still running are killed, and their directories are deleted.
 *
 * This module does not depend on vitest, so that the benchmark can use it; tests import servers.ts.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fixedSentinel } from './fixed-sentinel.ts'
import { freePort } from './free-port.ts'
import { type Oracle, oracleProgram } from './oracles.ts'
import preparePrograms, { ioThreads, node, program } from './programs.ts'
import { type Arg, RawClient } from './raw-client.ts'
import { founder, foundRecord } from './record.ts'
import { type Reply, show } from './reply.ts'

/** `redis` is Debian's Redis 7.0. */
export type Maker = 'holdfast' | 'redis' | Oracle

export interface ProcessOptions {
  /** Directives as on the command line: `['--maxclients', '10']`. They override the defaults. */
  args?: readonly string[]
  /** There are no defaults: `args` is the whole command line. */
  bare?: boolean
  /** The text of a configuration file; without it a server gets no file, and a sentinel an empty one. */
  config?: string
  /** An existing directory to run in, which is not removed afterwards; a temporary one by default. */
  directory?: string
  /** A free port by default. */
  port?: number
  /** The limit on open files, soft and hard; the system's by default. */
  openFiles?: number
  /** Environment variables in addition to those of this process. */
  env?: Readonly<Record<string, string>>
  /** The file that Node runs as Holdfast; this tree's by default. */
  program?: string
  /** What is started in place of the maker's program. */
  command?: string
  /** Precedes the command line, such as `valgrind` with its flags. */
  wrapper?: readonly string[]
  /** An error reply to PING such as NOAUTH or MASTERDOWN also counts as ready, LOADING does not. */
  readyWithinMs?: number
}

const keptOutputChars = 256 * 1024

/**
 * The program that is started as Holdfast. SUBJECT=redis-server runs the tests with Redis itself, which shows
 * whether a test or the server is wrong; tests that then fail expect a difference that is intended.
 */
const subject: Maker = process.env.SUBJECT === 'redis-server' ? 'redis' : 'holdfast'

/**
 * With PROXY=yes, `connect` reaches each Holdfast server through a proxy. With PROXY=quorum that server also
 * gets two replicas and quorum writes, so that it records its replies. With PROXY=shards it is the proxy of
 * three shards.
 */
const through = process.env.PROXY ?? ''
const QUORUM = '--quorum-writes receipt --quorum-lease 10000 --quorum-timeout 60000'
const quorum = through === 'quorum' ? QUORUM.split(' ') : []

/** Tests start hundreds of servers and measure the time of none. */
const warmUp = process.env.VITEST === undefined ? [] : ['--warm-up', 'no']

/** Every process that was started and not stopped yet. */
export const running = new Set<ServerProcess>()

export class ServerProcess {
  readonly maker: Maker
  readonly sentinel: boolean
  readonly port: number
  readonly directory: string
  readonly configPath: string
  readonly args: readonly string[]
  private readonly options: ProcessOptions
  /** As in the options; a change counts from the next start. */
  program: string | undefined
  /** `ulimit -d`, likewise. */
  dataKib: number | undefined
  private ownsDirectory: boolean
  private child: ChildProcess | undefined
  private exit: Promise<void> = Promise.resolve()
  /** Wall-clock ms when it was last started. */
  spawnedAt = 0
  /** What PROXY has added to it; the proxy comes first. */
  readonly companions: ServerProcess[] = []
  private readonly isProxy: boolean
  /** The two parts of `output`. */
  stdout = ''
  stderr = ''
  private said = ''
  private news = ''

  constructor(maker: Maker, sentinel: boolean, port: number, options: ProcessOptions) {
    this.maker = maker
    this.sentinel = sentinel
    this.port = port
    this.options = options
    this.program = options.program
    this.ownsDirectory = options.directory === undefined
    this.directory = options.directory ?? mkdtempSync(join(tmpdir(), `holdfast-test-${maker}-`))
    this.configPath = join(this.directory, sentinel ? 'sentinel.conf' : 'redis.conf')
    const hasConfig = sentinel || options.config !== undefined
    if (hasConfig) writeFileSync(this.configPath, options.config ?? '', 'latin1')
    const own = ['--port', String(port), '--bind', '127.0.0.1', '--dir', this.directory]
    if (!sentinel) own.push('--save', '', '--enable-debug-command', 'yes')
    if (!sentinel && maker === 'holdfast') own.push(...warmUp)
    if (!sentinel && maker === 'holdfast' && !options.config?.includes('io-threads')) own.push(...ioThreads)
    if (sentinel && maker !== 'holdfast' && maker !== 'redis') own.push('--sentinel')
    this.isProxy = options.program === program('proxy') || /\/proxy\/main\.js$/.test(options.program ?? '')
    if (this.isProxy) own.length = own.indexOf('--dir')
    if (options.bare) own.length = 0
    this.args = [...(hasConfig ? [this.configPath] : []), ...own, ...(options.args ?? [])]
  }

  /** See PROXY. */
  get clientPort(): number {
    return (this.isProxy ? this : (this.companions[0] ?? this)).port
  }

  get pid(): number {
    if (this.child?.pid === undefined) throw new Error('the server is not running')
    return this.child.pid
  }

  /** Its output on stdout and stderr since its first start; only the end if it is long. */
  get output(): string {
    return this.said
  }

  /** Its output since the last call. */
  takeNews(): string {
    const news = this.news
    this.news = ''
    return news
  }

  /** Undefined while it runs or before it was started. */
  get exitCode(): number | null | undefined {
    const child = this.child
    return child === undefined || (child.exitCode === null && child.signalCode === null)
      ? undefined
      : child.exitCode
  }

  get isRunning(): boolean {
    return this.child !== undefined && this.exitCode === undefined
  }

  /** Starts it, or restarts it; returns when it is ready. */
  async start(readyWithinMs = 60_000): Promise<this> {
    await this.spawn().untilReady(performance.now() + readyWithinMs)
    return this
  }

  /** Starts it without waiting. */
  spawn(stdin?: string): this {
    const [command = '', ...first] = [...(this.options.wrapper ?? []), ...this.commandLine().flat()]
    const limits = Object.entries({ n: this.options.openFiles, d: this.dataKib })
      .map(([flag, most]) => (most === undefined ? '' : `ulimit -${flag} ${most}; `))
      .join('')
    const [program, before] =
      limits === '' ? [command, first] : ['/bin/sh', ['-c', `${limits}exec "$0" "$@"`, command, ...first]]
    this.spawnedAt = Date.now()
    const child = spawn(program, [...before, ...this.args], {
      cwd: this.directory,
      env: { ...process.env, ...this.options.env },
      stdio: [stdin === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
    })
    child.stdin?.end(stdin)
    this.child = child
    running.add(this)
    // Its last output may be read only in the event loop's next poll. 'close' would also wait for its forks.
    this.exit = new Promise(resolve => child.once('exit', () => setImmediate(() => setImmediate(resolve))))
    child.once('error', error => this.hear('stderr', `${command} did not start: ${error.message}\n`))
    for (const name of ['stdout', 'stderr'] as const)
      child[name]!.on('data', data => this.hear(name, `${data}`))
    return this
  }

  /** Waits until its stdout matches. */
  async says(pattern: RegExp): Promise<this> {
    for (let tries = 0; tries < 3000 && this.isRunning && !pattern.test(this.stdout); tries++) await sleep(20)
    if (!this.isRunning) await this.exit
    if (!pattern.test(this.stdout)) throw new Error(`it has not said ${pattern}\n${this.said}`)
    return this
  }

  /** Goes by the log, so that no connection is made. */
  ready(): Promise<this> {
    return this.says(/Ready to accept connections/)
  }

  connect(options: { resp3?: boolean; patienceMs?: number } = {}): Promise<RawClient> {
    return RawClient.connect({ port: this.clientPort, ...options })
  }

  /** Sends one request on a connection of its own. */
  async send(...argv: Arg[]): Promise<Reply> {
    const client = await this.connect()
    return client.send(...argv).finally(() => client.close())
  }

  /** Resolves when the process has ended in any way, with its exit code; null after a signal. */
  exited(): Promise<number | null> {
    return this.exit.then(() => this.exitCode ?? null)
  }

  /** Ends it with SIGTERM, with SIGKILL after a few seconds, and removes its directory. */
  async stop(): Promise<void> {
    await Promise.all(this.companions.splice(0).map(each => each.stop()))
    if (this.isRunning) {
      const child = this.child as ChildProcess
      child.kill('SIGCONT')
      child.kill('SIGTERM')
      const patience = setTimeout(() => child.kill('SIGKILL'), 5000)
      await this.exit
      clearTimeout(patience)
    }
    this.release()
  }

  /** Kills it at once, as in a power cut; the directory remains, and start() restarts it. */
  async kill9(): Promise<void> {
    this.child?.kill('SIGKILL')
    await this.exit
  }

  pause(): void {
    this.child?.kill('SIGSTOP')
  }

  resume(): void {
    this.child?.kill('SIGCONT')
  }

  /** Called when this process ends and nothing can be awaited any more. */
  destroy(): void {
    this.child?.kill('SIGKILL')
    this.release()
  }

  private commandLine(): [string, string[]] {
    if (this.options.command !== undefined) return [this.options.command, []]
    if (this.maker === 'redis') return [this.sentinel ? 'redis-sentinel' : 'redis-server', []]
    if (this.maker !== 'holdfast') return [oracleProgram(this.maker), []]
    return [node, [this.program ?? program(this.sentinel ? 'sentinel' : 'server')]]
  }

  private hear(stream: 'stdout' | 'stderr', text: string): void {
    this[stream] = (this[stream] + text).slice(-keptOutputChars)
    this.said = (this.said + text).slice(-keptOutputChars)
    this.news = (this.news + text).slice(-keptOutputChars)
  }

  private async untilReady(deadline: number): Promise<void> {
    let why = 'it does not listen'
    while (performance.now() < deadline) {
      if (!this.isRunning || this.child?.pid === undefined) break
      try {
        const client = await RawClient.connect({ port: this.port })
        if (this.isProxy && this.said.includes('Ready to accept')) return client.close()
        const reply = await client.send('PING')
        client.close()
        if (reply.kind !== 'error' || !reply.text.startsWith('LOADING')) return
        why = reply.text
      } catch (error) {
        why = (error as Error).message
      }
      await sleep(20)
    }
    const ended = this.isRunning ? `is not ready: ${why}` : `ended with ${this.exitCode}`
    if (!this.isRunning && this.child?.pid !== undefined) await this.exit
    const said = this.said
    await this.stop()
    throw new Error(`${this.maker} on port ${this.port} ${ended}\n${said}`)
  }

  /** Another server in the same directory may still write to it, so the last one removes it. */
  private release(): void {
    running.delete(this)
    if (!this.ownsDirectory) return
    const other = running.values().find(each => each.directory === this.directory)
    if (other === undefined) rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 })
    else other.ownsDirectory = true
  }
}

async function launch(maker: Maker, sentinel: boolean, options: ProcessOptions): Promise<ServerProcess> {
  await preparePrograms()
  for (let tries = 1; ; tries++) {
    const server = new ServerProcess(maker, sentinel, options.port ?? (await freePort()), options)
    try {
      return await server.start(options.readyWithinMs)
    } catch (error) {
      const taken = /Address already in use/i.test((error as Error).message)
      if (!taken || options.port !== undefined || tries === 3) throw error
    }
  }
}

/** Holdfast with exactly this command line, which need not make it listen, or start at all. */
export function spawnBare(args: string[], options: ProcessOptions & { stdin?: string } = {}): ServerProcess {
  return new ServerProcess('holdfast', false, 0, { ...options, args, bare: true }).spawn(options.stdin)
}

export async function startHoldfast(options: ProcessOptions = {}): Promise<ServerProcess> {
  const isDirect = through === '' || /cluster-enabled|replicaof/.test(`${options.args} ${options.config}`)
  if (through === 'shards' && !isDirect) return (await import('./cluster.ts')).startUrlOfShards(options)
  const server = await launch(subject, false, { ...options, args: [...quorum, ...(options.args ?? [])] })
  if (isDirect) return server
  const replicas = through === 'quorum' ? await addSyncSet(server) : []
  server.companions.push(
    await startProxy([await fixedSentinel(server.port)], { args: ['--drain-timeout', '0'] }),
    ...replicas,
  )
  return server
}

async function addSyncSet(primary: ServerProcess): Promise<ServerProcess[]> {
  const args = [...quorum, '--replicaof', '127.0.0.1', `${primary.port}`]
  const client = await primary.connect()
  const replicas = await Promise.all([1, 2].map(() => launch('holdfast', false, { args })))
  await foundRecord([primary, ...replicas].map(founder))
  for (
    let tries = 0;
    !show(await client.send('INFO', 'quorum')).includes('quorum_members_online:3');
    tries++
  ) {
    if (tries === 1200) throw new Error(`no sync set\n${primary.output}`)
    await sleep(100)
  }
  client.close()
  return replicas
}

export function startProxy(
  sentinelPorts: readonly number[],
  options: ProcessOptions = {},
): Promise<ServerProcess> {
  const args = ['--sentinels', ...sentinelPorts.map(port => `127.0.0.1:${port}`), ...(options.args ?? [])]
  return launch('holdfast', false, { program: program('proxy'), ...options, args })
}

/** @param nodePorts of some nodes of a cluster */
export function startShardProxy(
  nodePorts: readonly number[],
  options: ProcessOptions = {},
): Promise<ServerProcess> {
  const args = ['--shards', ...nodePorts.map(port => `127.0.0.1:${port}`), ...(options.args ?? [])]
  return launch('holdfast', false, { program: program('proxy'), ...options, args })
}

export function startRedis(options: ProcessOptions = {}): Promise<ServerProcess> {
  return launch('redis', false, options)
}

export function startServer(maker: Maker, options: ProcessOptions = {}): Promise<ServerProcess> {
  return maker === 'holdfast' ? startHoldfast(options) : launch(maker, false, options)
}

/** @param options.config usually contains the `sentinel monitor` lines; the sentinel rewrites this file */
export function startSentinel(options: ProcessOptions = {}, maker: Maker = subject): Promise<ServerProcess> {
  return launch(maker, true, options)
}

export async function stopAll(): Promise<void> {
  await Promise.all([...running].map(server => server.stop()))
}

/** First stops the servers that may write to any of them: those with such a path in their arguments. */
export async function removeDirectory(...paths: string[]): Promise<void> {
  const isInside = (arg: string): boolean => paths.some(path => `${arg}/`.includes(`${path}/`))
  await Promise.all([...running].filter(({ args }) => args.some(isInside)).map(server => server.stop()))
  for (const path of paths) rmSync(path, { recursive: true, force: true })
}

function destroyAll(): void {
  for (const server of running) server.destroy()
}

process.once('exit', destroyAll)
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.once(signal, () => {
    destroyAll()
    process.exit(1)
  })
}
