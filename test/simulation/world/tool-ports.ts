/* The virtual network and clock, as the code of `holdfast cluster` uses them. */
import RedisParser from 'redis-parser'
import type { ToolPorts } from '../../../cli/cluster/ports.ts'
import { Mistake } from '../../../cli/mistake.ts'
import { Declined, Questioner } from '../../../cli/tools/connect/questioner.ts'
import { silent } from '../../../cli/tools/connect/socket.ts'
import type { Transport } from '../../../shared/ports/transport.ts'
import { request } from './client.ts'
import { Life } from './life.ts'
import type { World } from './world.ts'

/** Called before a request is sent, which waits for the promise that it may return. */
export type Witness = (host: string, words: readonly string[]) => Promise<void> | undefined

/** These stay out of the trace. */
const QUESTION = /^(INFO|CONFIG GET|CLUSTER (NODES|INFO|GET|COUNT)|SENTINEL (MASTER|MYID|DEPLOYMENT))/

export function toolPorts(world: World, witness: Witness): ToolPorts {
  const { time } = world
  const life = new Life(time, 'operator')
  return {
    async open(address, { timeoutMs }) {
      if ('path' in address) throw new Mistake('The simulation has no unix sockets.')
      return new VirtualSession(world, life, address, timeoutMs, witness).opened()
    },
    nowMs: () => time.now,
    sleep: ms => time.event(resolve => time.after(ms, resolve)),
    warn: line => world.note('operator', line),
  }
}

/** Lets time pass until a tool has ended. */
export async function finish<T>(world: World, work: Promise<T>): Promise<T> {
  let isOver = false
  void Promise.allSettled([work]).then(() => (isOver = true))
  while (!isOver) await world.pass(20)
  return work
}

function decoded(reply: unknown): unknown {
  return Array.isArray(reply) ? reply.map(decoded) : Buffer.isBuffer(reply) ? reply.toString() : reply
}

class VirtualSession extends Questioner {
  readonly where: string
  readonly remoteIp: string
  private readonly world: World
  private readonly timeoutMs: number
  private readonly witness: Witness
  private readonly socket: Transport
  /** The first waits for the connection itself. */
  private readonly waiting: ((reply: unknown) => void)[] = []
  private failure: Mistake | null = null

  constructor(
    world: World,
    life: Life,
    to: { host: string; port: number },
    timeoutMs: number,
    witness: Witness,
  ) {
    super()
    this.where = `${to.host}:${to.port}`
    this.remoteIp = world.network.names.get(to.host) ?? to.host
    this.world = world
    this.timeoutMs = timeoutMs
    this.witness = witness
    const answer = (reply: unknown): void => this.waiting.shift()?.(reply)
    const parser = new RedisParser({
      returnBuffers: true,
      returnReply: answer,
      returnError: ({ message }) => answer(new Declined(message)),
      returnFatalError(error) {
        throw error
      },
    })
    this.socket = world.network.dial(life, to.host, to.port, {
      opened: () => answer(null),
      data: (chunk, n) => parser.execute(Buffer.from(chunk.subarray(0, n))),
      closed: why => this.fail(new Mistake(`The connection to ${this.where} has ended: ${why ?? 'closed'}.`)),
    })
  }

  get isOpen(): boolean {
    return this.failure === null
  }

  async opened(): Promise<this> {
    await this.next(this.timeoutMs)
    return this
  }

  async request<T>(
    given: readonly (string | Buffer)[],
    binary = false,
    timeoutMs = this.timeoutMs,
  ): Promise<T | Declined> {
    const words = given.map(word => Buffer.from(word).toString('latin1'))
    const hesitation = this.witness(this.remoteIp, words)
    if (hesitation !== undefined) await hesitation
    if (this.failure !== null) throw this.failure
    const bytes = Buffer.from(request(words), 'latin1')
    this.socket.send(bytes, 0, bytes.length)
    const reply = await this.next(timeoutMs)
    if (!QUESTION.test(words.slice(0, 2).join(' '))) {
      const told = reply instanceof Declined ? `-${reply.text}` : decoded(reply)
      this.world.note('operator', `${this.remoteIp} ${words.join(' ').slice(0, 120)}: ${told}`)
    }
    return (binary ? reply : decoded(reply)) as T
  }

  close(): void {
    this.fail(new Mistake(`The connection to ${this.where} was closed.`))
  }

  private async next(timeoutMs: number): Promise<unknown> {
    const { time } = this.world
    let isDue = true
    time.after(timeoutMs, () => isDue && this.fail(silent(this.where, timeoutMs)))
    const reply = await time.event(resolve => this.waiting.push(resolve))
    isDue = false
    if (reply instanceof Mistake) throw reply
    return reply
  }

  private fail(failure: Mistake): void {
    this.failure ??= failure
    this.socket.destroy()
    for (const resolve of this.waiting.splice(0)) resolve(this.failure)
  }
}
