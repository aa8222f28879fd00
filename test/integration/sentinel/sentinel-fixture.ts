/*
 * A primary, its replicas and their sentinels as real local processes in one temporary directory. Each file
 * takes its ports from `freePorts`, below the ephemeral range; otherwise a client that keeps reconnecting to
 * the port of a killed server could get this port as its own.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { Redis } from 'ioredis'
import { fields, until } from '../../support/appliance.ts'
import { program } from '../../support/programs.ts'
import { ServerProcess } from '../../support/server-process.ts'

export const host = '127.0.0.1'
export const masterName = 'mymaster'

export type Kind = 'holdfast' | 'redis'

export function serverCommand(kind: Kind, ...args: string[]): string[] {
  if (kind === 'redis') return ['redis-server', ...args]
  return [process.execPath, program('server'), ...args, '--warm-up', 'no']
}

/** A process with any command line, and a client that stays connected to its port. */
export class Node extends ServerProcess {
  private connection: Redis | undefined
  /** The credentials for its clients, if needed. */
  password: string | undefined

  constructor(port: number, directory: string, [command, ...args]: string[]) {
    super('holdfast', false, port, { directory, command, args, bare: true })
    mkdirSync(directory, { recursive: true })
  }

  override async start(): Promise<this> {
    await super.start()
    await until(`${this.port} answers`, async () => (await this.ask('PING')) === 'PONG')
    return this
  }

  kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<number | null> {
    if (this.isRunning) process.kill(this.pid, signal)
    return this.exited()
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
  ask(command: string, ...args: (string | number | Buffer)[]): Promise<unknown> {
    return this.client.call(command, ...args).catch(error => error.message)
  }

  /** One field of SENTINEL MASTER or a similar reply. */
  async field(name: string, ...command: string[]): Promise<string | undefined> {
    return fields(await this.ask('SENTINEL', ...command)).get(name)
  }

  async close(): Promise<void> {
    this.connection?.disconnect()
    await this.kill()
  }
}

export class Cluster {
  readonly directory = mkdtempSync(join(tmpdir(), 'holdfast-nodes-'))
  readonly nodes: Node[] = []

  protected add(port: number, name: string, argv: string[]): Node {
    const node = new Node(port, join(this.directory, name), argv)
    this.nodes.push(node)
    return node
  }

  /** A server with a configuration file, which is not started yet. */
  server(kind: Kind, port: number, primary?: number, ...options: string[]): Node {
    const file = join(this.directory, `${kind}-${port}.conf`)
    const follow = primary === undefined ? '' : `replicaof ${host} ${primary}\n`
    writeFileSync(file, `port ${port}\nbind ${host}\nsave ""\nrepl-diskless-sync-delay 0\n${follow}`)
    return this.add(port, `${kind}-${port}`, serverCommand(kind, file, ...options))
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

  /** Prints the end of their output, for a test that has failed. */
  show(): void {
    for (const node of this.nodes) console.log(`--- ${node.port}\n${node.output.slice(-6000)}`)
  }

  async close(): Promise<void> {
    await Promise.all(this.nodes.map(node => node.close()))
    rmSync(this.directory, { recursive: true, force: true })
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
  const replicas = (Array.isArray(reply) ? reply : []).map(fields)
  return replicas.filter(it => it.get('flags') === 'slave' && it.get('master-link-status') === 'ok').length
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
export async function raw(node: Node, request: string): Promise<string> {
  return (await buffer(connect(node.port, host).end(request))).toString('latin1')
}
