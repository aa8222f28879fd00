/**
 * Questions to one server or sentinel, through ioredis. It gets a socket that is open already and never
 * reconnects: a tool wants to know whether this process answered, and if not, why.
 */
import type { Socket } from 'node:net'
import { Redis, type RedisOptions } from 'ioredis'
import { Mistake } from '../../mistake.ts'
import { type Address, addressText } from './address.ts'
import { type Kind, logIn } from './log-in.ts'
import { Declined, Questioner } from './questioner.ts'
import { deadline, lost, notResp, openSocket, silent } from './socket.ts'
import type { Target } from './target.ts'

export class Session extends Questioner {
  readonly address: Address
  readonly where: string
  private readonly socket: Socket
  private readonly redis: Redis
  private readonly timeoutMs: number
  private answered = false
  private failure: Mistake | null = null

  private constructor(address: Address, socket: Socket, target: Target) {
    super()
    this.address = address
    this.where = addressText(address)
    this.socket = socket
    this.timeoutMs = target.timeoutMs
    const end = (error: Error | null) => {
      this.failure ??= lost(this.where, 'encrypted' in socket, this.answered, error)
    }
    socket.on('error', end).on('close', () => end(null))
    class Opened {
      check = () => true
      connect = async () => socket
      disconnect = () => socket.destroy()
    }
    this.redis = new Redis({
      Connector: Opened as unknown as NonNullable<RedisOptions['Connector']>,
      protocol: 2,
      disableClientInfo: true,
      enableReadyCheck: false,
      retryStrategy: null,
    })
    this.redis.on('error', () => this.fail(notResp(this.where)))
  }

  static async open(address: Address, kind: Kind, target: Target): Promise<Session> {
    const session = new Session(address, await openSocket(address, target), target)
    try {
      await logIn(session, address, kind, target)
      return session
    } catch (error) {
      session.close()
      throw error
    }
  }

  /** Opens a session for the time of `use`. */
  static async with<T>(
    address: Address,
    kind: Kind,
    target: Target,
    use: (session: Session) => Promise<T>,
  ): Promise<T> {
    const session = await Session.open(address, kind, target)
    try {
      return await use(session)
    } finally {
      session.close()
    }
  }

  get isOpen(): boolean {
    return this.failure === null
  }

  get remoteIp(): string {
    return this.socket.remoteAddress ?? ''
  }

  async request<T>(
    [name, ...args]: readonly (string | Buffer)[],
    binary = false,
    timeoutMs = this.timeoutMs,
  ): Promise<T | Declined> {
    const cancel = deadline(timeoutMs, () => this.fail(silent(this.where, timeoutMs)))
    try {
      const reply = await this.redis[binary ? 'callBuffer' : 'call'](String(name), args)
      this.answered = true
      return reply as T
    } catch (error) {
      if ((error as Error).name !== 'ReplyError') throw this.failure ?? notResp(this.where)
      this.answered = true
      return new Declined((error as Error).message)
    } finally {
      cancel()
    }
  }

  /** Sends what `ask` requests in a single write. */
  together<T>(ask: () => T): T {
    this.socket.cork()
    try {
      return ask()
    } finally {
      this.socket.uncork()
    }
  }

  close(): void {
    this.fail(new Mistake(`The connection to ${this.where} was closed.`))
  }

  private fail(failure: Mistake): void {
    this.failure ??= failure
    this.socket.destroy()
  }
}
