/*
 * A primary, its replicas and their sentinels as real local processes in one temporary directory. Each file
 * takes its ports from `freePorts`, below the ephemeral range; otherwise a client that keeps reconnecting to
 * the port of a killed server could get this port as its own.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import { program } from '../../support/programs.ts'

export const host = '127.0.0.1'
export const masterName = 'mymaster'

/** A process that speaks the protocol on a port. */
export class Node {
  readonly port: number
  readonly directory: string
  private readonly argv: string[]
  private process: ChildProcess | undefined
  private connection: Redis | undefined
  output = ''
  /** The credentials for its clients, if needed. */
  password: string | undefined

  constructor(port: number, directory: string, argv: string[]) {
    this.port = port
    this.directory = directory
    this.argv = argv
    mkdirSync(directory, { recursive: true })
  }

  /** Starts it; with `answers` false, it may refuse to start. */
  async start(answers = true): Promise<void> {
    const [program = '', ...args] = this.argv
    const child = spawn(program, args, { cwd: this.directory })
    this.process = child
    for (const stream of [child.stdout, child.stderr]) {
      stream?.on('data', chunk => {
        this.output += chunk
      })
    }
    await once(child, 'spawn')
    if (answers)
      await until(
        `${this.port} answers`,
        () => this.ask('PING'),
        reply => reply === 'PONG',
      )
  }

  get pid(): number {
    return this.process?.pid ?? 0
  }

  /** Resolves with its exit code (null after a signal) when it has ended. */
  async ended(): Promise<number | null> {
    const child = this.process
    if (child !== undefined && child.exitCode === null && child.signalCode === null) await once(child, 'exit')
    return child?.exitCode ?? null
  }

  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<number | null> {
    this.process?.kill(signal)
    return this.ended()
  }

  get client(): Redis {
    if (this.connection === undefined) {
      const { port, password } = this
      const options = { host, port, retryStrategy: () => 50, maxRetriesPerRequest: 0 }
      this.connection = new Redis(password === undefined ? options : { ...options, password })
      this.connection.on('error', () => {})
    }
    return this.connection
  }

  /** The reply; an error reply or a failure as text. */
  async ask(command: string, ...args: (string | number | Buffer)[]): Promise<unknown> {
    try {
      return await this.client.call(command, ...args)
    } catch (error) {
      return (error as Error).message
    }
  }

  /** One field of SENTINEL MASTER or a similar reply. */
  async field(name: string, ...command: string[]): Promise<string | undefined> {
    const reply = await this.ask('SENTINEL', ...command)
    const fields = (Array.isArray(reply) ? reply : []) as string[]
    return fields[fields.indexOf(name) + 1]
  }

  async close(): Promise<void> {
    this.connection?.disconnect()
    await this.kill()
  }
}

export class Cluster {
  readonly directory: string
  readonly nodes: Node[]

  constructor() {
    this.directory = mkdtempSync(join(tmpdir(), 'holdfast-sentinel-'))
    this.nodes = []
  }

  private add(port: number, name: string, argv: string[]): Node {
    const node = new Node(port, join(this.directory, name), argv)
    this.nodes.push(node)
    return node
  }

  /** A redis-server, which is not started yet. */
  redis(port: number, primary?: number, ...options: string[]): Node {
    const name = `redis-${port}`
    const file = join(this.directory, `${name}.conf`)
    const follow = primary === undefined ? '' : `replicaof ${host} ${primary}\n`
    writeFileSync(file, `port ${port}\nbind ${host}\nsave ""\nrepl-diskless-sync-delay 0\n${follow}`)
    return this.add(port, name, ['redis-server', file, ...options])
  }

  /** A Holdfast, which is not started yet. */
  holdfast(port: number, primary?: number): Node {
    const name = `holdfast-${port}`
    const file = join(this.directory, `${name}.conf`)
    const follow = primary === undefined ? '' : `replicaof ${host} ${primary}\n`
    writeFileSync(file, `port ${port}\nbind ${host}\nsave ""\nrepl-diskless-sync-delay 0\n${follow}`)
    return this.add(port, name, [process.execPath, program('server'), file, '--warm-up', 'no'])
  }

  /** One of our sentinels or (`real`) a redis-sentinel, which watches the primary on that port. */
  sentinel(port: number, primary: number, lines: string[] = [], real = false): Node {
    const name = `sentinel-${port}`
    mkdirSync(join(this.directory, name), { recursive: true })
    const file = join(this.directory, name, 'sentinel.conf')
    const text = [
      `port ${port}`,
      `bind ${host}`,
      `sentinel monitor ${masterName} ${host} ${primary} 2`,
      `sentinel down-after-milliseconds ${masterName} 1000`,
      `sentinel failover-timeout ${masterName} 6000`,
      ...lines,
    ]
    writeFileSync(file, `${text.join('\n')}\n`)
    return this.sentinelOn(file, port, real)
  }

  /** A sentinel with an existing file. */
  sentinelOn(file: string, port: number, real: boolean, ...options: string[]): Node {
    const command = real ? ['redis-sentinel'] : [process.execPath, program('sentinel')]
    return this.add(port, `sentinel-${port}`, [...command, file, ...options])
  }

  configPath(node: Node): string {
    return join(node.directory, 'sentinel.conf')
  }

  configOf(node: Node): string {
    return readFileSync(this.configPath(node), 'utf8')
  }

  /** The output of the sentinels, for a test that failed. */
  sentinelLogs(): string {
    const said = this.nodes.filter(node => node.directory.includes('/sentinel-')).map(node => node.output)
    return said.map(text => text.replaceAll(/^.*saved on disk\n/gm, '')).join('\n')
  }

  async close(): Promise<void> {
    await Promise.all(this.nodes.map(node => node.close()))
    rmSync(this.directory, { recursive: true, force: true })
  }
}

/** Reads until the value is accepted, and returns it; otherwise fails with the last value. */
export async function until<T>(
  what: string,
  read: () => T | Promise<T>,
  accept: (value: T) => boolean,
  timeoutMs = 60_000,
): Promise<T> {
  const end = performance.now() + timeoutMs
  for (;;) {
    const value = await read()
    if (accept(value)) return value
    if (performance.now() > end) throw new Error(`${what}: in the end it was ${JSON.stringify(value)}`)
    await new Promise(resolve => setTimeout(resolve, 30))
  }
}

/** Waits until each sentinel knows the replicas and the other sentinels, and the replicas can be promoted. */
export async function settled(sentinels: Node[], replicas: number): Promise<void> {
  const wanted = ['master', String(replicas), String(sentinels.length - 1), replicas].join()
  for (const sentinel of sentinels) {
    const state = async () => [
      await sentinel.field('flags', 'MASTER', masterName),
      await sentinel.field('num-slaves', 'MASTER', masterName),
      await sentinel.field('num-other-sentinels', 'MASTER', masterName),
      await linkedReplicas(sentinel),
    ]
    await until(`sentinel ${sentinel.port} knows all`, state, found => found.join() === wanted)
  }
}

/** The number of replicas that a sentinel considers healthy. */
async function linkedReplicas(sentinel: Node): Promise<number> {
  const reply = await sentinel.ask('SENTINEL', 'REPLICAS', masterName)
  const replicas = (Array.isArray(reply) ? reply : []) as string[][]
  return replicas.filter(fields => {
    const field = (name: string) => fields[fields.indexOf(name) + 1]
    return field('flags') === 'slave' && field('master-link-status') === 'ok'
  }).length
}

/** The primary's port as a sentinel reports it. */
export async function primaryPort(sentinel: Node): Promise<number> {
  const address = await sentinel.ask('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', masterName)
  return Array.isArray(address) ? Number(address[1]) : 0
}

/** Waits until all of them name the same primary, other than `not`; returns its port. */
export async function agreed(sentinels: Node[], not: number): Promise<number> {
  const named = await until(
    'the sentinels agree on a new primary',
    async () => [...new Set(await Promise.all(sentinels.map(primaryPort)))],
    ports => ports.length === 1 && !ports.includes(not) && !ports.includes(0),
  )
  return named[0] ?? 0
}

/** The raw bytes of the reply. */
export function raw(node: Node, text: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect(node.port, host, () => socket.end(text))
    let said = ''
    socket.on('data', chunk => {
      said += chunk.toString('latin1')
    })
    socket.on('end', () => resolve(said))
    socket.on('error', reject)
  })
}
