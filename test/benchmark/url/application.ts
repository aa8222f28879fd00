// Sends the operations of a shape. It only counts the replies, so that it takes less time than the servers.
import { once } from 'node:events'
import { encodeRequest, RawClient } from '../../support/raw-client.ts'
import { Connection, writeDirectly } from '../closed-load.ts'
import type { Request, Shape } from './shapes.ts'

interface Exchange {
  bytes: Buffer
  replies: number
}

const encode = (requests: Request[]): Exchange => ({
  bytes: Buffer.concat(requests.map(encodeRequest)),
  replies: requests.length,
})

export class Application implements Disposable {
  private readonly shape: Shape
  private readonly port: number
  private readonly operations: Exchange[][]
  private readonly clients: Connection[] = []
  private readonly subscribers: Connection[] = []
  private readonly workers: Connection[] = []
  private readonly failure = Promise.withResolvers<never>()
  private sent = 0
  private worked = (): void => {}

  constructor(shape: Shape, port: number) {
    this.shape = shape
    this.port = port
    this.operations = Array.from({ length: shape.variants }, (_, n) => shape.operation(n).map(encode))
    this.failure.promise.catch(() => {})
  }

  async start(): Promise<void> {
    const { clients, variants, prepare, reconnects, subscribers, workers } = this.shape
    const client = await RawClient.connect({ port: this.port })
    const replies = await client.pipeline(
      Array.from({ length: variants }, (_, n) => prepare?.(n) ?? []).flat(),
    )
    client.close()
    for (const reply of replies) if (reply.kind === 'error') throw new Error(reply.text)
    for (let n = 0; n < clients && !reconnects; n++) this.clients.push(await this.connect())
    for (let n = 0; subscribers && n < subscribers.count; n++) {
      const subscriber = await this.connect()
      this.subscribers.push(subscriber)
      await new Promise<void>(resolve => this.exchange(subscriber, encode([subscribers.request]), resolve))
    }
    for (let n = 0; workers && n < workers.count; n++) {
      const [worker, request] = [await this.connect(), encode([workers.request])]
      this.workers.push(worker)
      const work = () => {
        this.exchange(worker, request, work)
        this.worked()
      }
      work()
    }
  }

  /** Returns the operations per second. */
  async run(count: number): Promise<number> {
    const start = performance.now()
    const end = this.sent + count
    const done = (begin: (resolve: () => void) => void) => new Promise<void>(begin)
    let jobs = 0
    const all = [
      ...this.subscribers.map(each => done(resolve => each.expect(count, resolve))),
      this.workers.length > 0 && done(resolve => (this.worked = () => void (++jobs === count && resolve()))),
      ...Array.from({ length: this.shape.clients }, (_, n) => done(resolve => this.operate(n, end, resolve))),
    ]
    await Promise.race([Promise.all(all), this.failure.promise])
    return (count * 1000) / (performance.now() - start)
  }

  [Symbol.dispose](): void {
    for (const { socket } of [...this.clients, ...this.subscribers, ...this.workers]) socket.destroy()
  }

  /** Lets one client send operations until `end` have been sent by all. */
  private operate(n: number, end: number, finished: () => void): void {
    let client = this.clients[n]!
    let exchanges: Exchange[] = []
    let at = 0
    const step = (): void => {
      if (at < exchanges.length) return this.exchange(client, exchanges[at++]!, step)
      if (this.shape.reconnects) client?.socket.removeAllListeners('close').destroy()
      if (this.sent === end) return finished()
      exchanges = this.operations[this.sent++ % this.operations.length]!
      at = 0
      if (!this.shape.reconnects) return step()
      client = new Connection(this.port, false, this.failure.reject)
      client.socket.once('connect', step)
    }
    step()
  }

  private exchange(connection: Connection, { bytes, replies }: Exchange, answered: () => void): void {
    connection.expect(replies, answered)
    writeDirectly(connection.socket, bytes)
  }

  private async connect(): Promise<Connection> {
    const connection = new Connection(this.port, false, this.failure.reject)
    await once(connection.socket, 'connect')
    return connection
  }
}
