/* Keeps in touch with a node on this machine, through its restarts and changes of its passwords. */
import type { ConnectionOptions } from 'node:tls'
import { Redis } from 'ioredis'
import { knock } from '../../shared/resp/knock.ts'
import type { Login } from '../tools/connect/address.ts'
import { host, type Node, type Program } from './layout.ts'

const reconnectMs = 100
const answerWithinMs = 1000
/** Each refused login is an entry in the node's ACL LOG. */
const logInAgainMs = 2000

export type Probed = Pick<Node, 'name' | 'port' | 'shard'> & Pick<Program, 'kind'>

const isDenial = (error: unknown) => /^(NOAUTH|NOPERM|WRONGPASS)/.test((error as Error).message)

/** A connection to a node, maintained until close(). It logs in when the node demands it. */
export class Probe<N extends Probed = Node> {
  readonly node: N
  readonly tls: ConnectionOptions | null
  /** The last login that the node has taken. */
  login: Login | undefined
  /** The node demands a login, and none of those that are known may ask what a probe asks. */
  isLockedOut = false
  private readonly redis: Redis
  private readonly logins: () => readonly Login[]
  private loggingIn: Promise<boolean> | undefined
  private triedAtMs = 0
  private hasKnocked = false

  /** @param logins is asked each time, because passwords may change while the node runs */
  constructor(node: N, logins: () => readonly Login[], tls: ConnectionOptions | null = null) {
    this.node = node
    this.tls = tls
    this.logins = logins
    this.redis = new Redis({
      host,
      port: node.port,
      ...(tls && { tls }),
      protocol: 2,
      disableClientInfo: true,
      retryStrategy: attempts => Math.min(reconnectMs, 10 + attempts),
      reconnectOnError: () => false,
      connectTimeout: answerWithinMs,
      commandTimeout: answerWithinMs,
      // Otherwise a timer keeps the process alive after close() if the node is down.
      disconnectTimeout: 0,
      enableReadyCheck: false,
      enableOfflineQueue: false,
      maxRetriesPerRequest: 0,
    })
    // A node that is down is a valid result, too: ask() returns undefined.
    this.redis.on('error', () => {})
    this.redis.on('close', () => {
      this.isLockedOut = false
      this.hasKnocked = false
    })
  }

  private async call(command: string, ...args: string[]): Promise<unknown> {
    const knocks = !this.hasKnocked && this.redis.status === 'ready'
    if (knocks) this.hasKnocked = true
    try {
      return await this.redis.call(knocks ? knock(command) : command, ...args)
    } catch (error) {
      if (!isDenial(error)) throw error
      this.loggingIn ??= this.logIn().finally(() => {
        this.loggingIn = undefined
      })
      if (!(await this.loggingIn)) throw error
      return this.redis.call(command, ...args)
    }
  }

  private async logIn(): Promise<boolean> {
    if (this.isLockedOut && performance.now() - this.triedAtMs < logInAgainMs) return false
    this.triedAtMs = performance.now()
    for (const login of this.logins()) {
      if (!(await this.admits(login))) continue
      this.login = login
      this.isLockedOut = false
      return true
    }
    this.isLockedOut = true
    return false
  }

  /** A user for replicas gets in, but may not ask anything. */
  private async admits({ user, password }: Login): Promise<boolean> {
    const ofCluster = this.node.shard === undefined ? [] : ['CLUSTER INFO', 'CLUSTER NODES']
    const questions = this.node.kind === 'sentinel' ? ['SENTINEL MASTERS'] : ['INFO server', ...ofCluster]
    const requests = [
      ['AUTH', user || 'default', password],
      ['PING'],
      ...questions.map(each => each.split(' ')),
    ]
    for (const [command, ...args] of requests) {
      try {
        await this.redis.call(command!, ...args)
      } catch (error) {
        if (isDenial(error)) return false
        if ((error as Error).name !== 'ReplyError') throw error
      }
    }
    return true
  }

  /** @returns the reply, or undefined when the node does not reply, or replies with an error */
  async ask(command: string, ...args: string[]): Promise<unknown> {
    try {
      return await this.call(command, ...args)
    } catch {
      return undefined
    }
  }

  /** @returns why a command has failed, or undefined if it has not */
  async refusal(command: string, ...args: string[]): Promise<string | undefined> {
    try {
      await this.call(command, ...args)
      return undefined
    } catch (error) {
      return (error as Error).message
    }
  }

  /** Whether the node replies at all: even an error such as LOADING counts. */
  async answers(): Promise<boolean> {
    try {
      await this.redis.call('PING')
      return true
    } catch (error) {
      return (error as Error).name === 'ReplyError'
    }
  }

  close(): void {
    this.redis.disconnect()
  }
}
