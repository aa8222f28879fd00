/*
 * A closed load, as redis-benchmark makes it: each connection sends a pipeline, waits for its replies and
 * sends the next. Unlike that program it keeps its connections between short runs, sends any sequence of
 * requests, and only counts replies, so that long ones do not make it slower than the server.
 */
import { once } from 'node:events'
import { writeSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'
import { encodeRequest } from '../support/raw-client.ts'
import { ReplyCounter } from './reply-counter.ts'

export interface Shape {
  pipeline: number
  clients: number
  tls?: boolean
  /** Further connections that subscribe to `channel`; each must get one message per request. */
  subscribers?: number
  /** How long a connection rests before each pipeline. */
  pauseMs?: number
}

export interface Run {
  requests: number
  seconds: number
  /** Of the time from sending a pipeline to its last reply. */
  p50Us: number
  p99Us: number
  /** Nulls and empty arrays among the replies. */
  misses: number
}

export const channel = 'news'
const patienceMs = 120_000
export const readBuffer = Buffer.allocUnsafeSlow(256 * 1024)

/** Writes to the descriptor if it can, which costs much less than Node's streams. */
export function writeDirectly(socket: Socket, bytes: Buffer): void {
  let written = 0
  if (!('encrypted' in socket) && socket.writableLength === 0) {
    try {
      written = writeSync((socket as unknown as { _handle: { fd: number } })._handle.fd, bytes)
    } catch {
      // The stream waits for room, or reports the error.
    }
  }
  if (written < bytes.length) socket.write(bytes.subarray(written))
}

export class Connection {
  readonly socket: Socket
  readonly counter = new ReplyCounter()
  /** Copies of what arrives, while somebody wants them. */
  heard: Buffer[] | undefined
  private awaited = 0
  private arrived = () => {}

  constructor(port: number, tls: boolean, fail: (error: Error) => void) {
    const callback = (length: number) => {
      this.heard?.push(Buffer.from(readBuffer.subarray(0, length)))
      this.counter.feed(readBuffer, length)
      if (this.counter.error !== undefined) fail(new Error(`the server replied ${this.counter.error}`))
      else if (this.counter.replies === this.awaited) this.arrived()
      return true
    }
    const options = { port, host: '127.0.0.1', onread: { buffer: readBuffer, callback } }
    this.socket = tls ? connectTls({ ...options, rejectUnauthorized: false }) : connect(options)
    this.socket.setNoDelay(true)
    this.socket.on('error', fail).on('close', () => fail(new Error('the server closed a connection')))
  }

  expect(replies: number, arrived: () => void): void {
    this.awaited += replies
    this.arrived = arrived
  }
}

export class ClosedLoad {
  private readonly shape: Shape
  private readonly clients: Connection[] = []
  private readonly subscribers: Connection[] = []
  private failure: Error | undefined
  private reject: (error: Error) => void = () => {}

  constructor(shape: Shape) {
    this.shape = shape
  }

  async connect(port: number): Promise<void> {
    const { clients, subscribers = 0, tls = false } = this.shape
    for (let n = 0; n < clients + subscribers; n++) {
      const connection = new Connection(port, tls, error => {
        this.failure ??= error
        this.reject(error)
      })
      ;(n < clients ? this.clients : this.subscribers).push(connection)
      await once(connection.socket, tls ? 'secureConnect' : 'connect')
    }
    for (const subscriber of this.subscribers) {
      subscriber.socket.write(encodeRequest(['SUBSCRIBE', channel]))
      await this.orFailure(new Promise<void>(resolve => subscriber.expect(1, resolve)))
    }
  }

  /** Sends each pipeline once, on whichever connection is free. */
  async run(pipelines: readonly Buffer[]): Promise<Run> {
    const { pipeline, pauseMs } = this.shape
    const requests = pipelines.length * pipeline
    const waits = new Float64Array(pipelines.length)
    let next = 0
    const work = (client: Connection, done: () => void) => {
      let at = 0
      let sentAt = 0
      const send = () => {
        client.expect(pipeline, answered)
        sentAt = performance.now()
        writeDirectly(client.socket, pipelines[at]!)
      }
      const answered = () => {
        waits[at] = performance.now() - sentAt
        proceed()
      }
      const proceed = () => {
        at = next++
        if (at >= pipelines.length) done()
        else if (pauseMs === undefined) send()
        else void sleep(pauseMs).then(send)
      }
      proceed()
    }
    const start = performance.now()
    await this.orFailure(
      Promise.all([
        ...this.subscribers.map(each => new Promise<void>(resolve => each.expect(requests, resolve))),
        ...this.clients.map(each => new Promise<void>(resolve => work(each, resolve))),
      ]),
    )
    const seconds = (performance.now() - start) / 1000
    const misses = this.clients.reduce((sum, { counter }) => sum + counter.takeMisses(), 0)
    waits.sort()
    const percentile = (share: number) => waits[Math.ceil(share * waits.length) - 1]! * 1000
    return { requests, seconds, p50Us: percentile(0.5), p99Us: percentile(0.99), misses }
  }

  /** Sends one pipeline, and returns the bytes of its replies. */
  async repliesTo(pipeline: Buffer): Promise<Buffer> {
    const client = this.clients[0]!
    const heard: Buffer[] = []
    client.heard = heard
    await this.run([pipeline])
    client.heard = undefined
    return Buffer.concat(heard)
  }

  close(): void {
    for (const { socket } of [...this.clients, ...this.subscribers]) socket.destroy()
  }

  private async orFailure(work: Promise<unknown>): Promise<void> {
    if (this.failure !== undefined) throw this.failure
    const { promise, reject } = Promise.withResolvers<never>()
    this.reject = reject
    const timer = setTimeout(() => reject(new Error(`the load did not end in ${patienceMs} ms`)), patienceMs)
    await Promise.race([work, promise]).finally(() => clearTimeout(timer))
  }
}
