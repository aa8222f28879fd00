// Sends a shape of load. Its clients only find the ends of replies, so that they cost less than the servers.
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { ReplyFramer } from '../../../shared/resp/reply-framer.ts'
import { encodeRequest } from '../../support/raw-client.ts'
import { now } from '../clock.ts'
import type { Crowd } from './shapes.ts'

const LATE_MS = 2000
const PATIENCE_MS = 120_000
const buffer = Buffer.alloc(256 * 1024)

class Member {
  readonly socket: Socket
  /** Error replies, and 1 if the connection has ended too early. */
  errors = 0
  private readonly framer = new ReplyFramer()
  private rest = Buffer.alloc(0)
  private missing = 0
  private done = () => {}

  constructor(port: number) {
    const onread = { buffer, callback: (n: number) => this.read(buffer.subarray(0, n)) }
    this.socket = connect({ host: '127.0.0.1', port, onread, noDelay: true })
    this.socket.on('error', () => {})
    this.socket.on('close', () => {
      if (this.missing > 0) this.errors++
      this.done()
    })
  }

  expect(values: number): Promise<void> {
    this.missing += values
    if (this.socket.closed) return Promise.resolve(void this.errors++)
    return new Promise(resolve => (this.done = resolve))
  }

  private read(chunk: Buffer): boolean {
    const { framer } = this
    const bytes = this.rest.length > 0 ? Buffer.concat([this.rest, chunk]) : chunk
    let at = 0
    do {
      if (framer.isComplete && bytes[at] === 45) this.errors++
      at = framer.scan(bytes, at, bytes.length)
      if (framer.isComplete && --this.missing === 0) this.done()
    } while (framer.isComplete && at < bytes.length)
    this.rest = Buffer.from(bytes.subarray(at))
    return true
  }

  async send(bytes: Buffer, { messages = 0, reads, requests }: Crowd): Promise<void> {
    const { socket } = this
    if (reads !== undefined) socket.pause()
    if (reads === 'never') return
    const replies = this.expect(requests.length + messages)
    if (bytes.length > 0) await new Promise(resolve => socket.write(bytes, resolve))
    if (reads === 'late') await sleep(LATE_MS)
    socket.resume()
    await replies
  }
}

export interface Outcome {
  ms: number
  errors: number
  /** The longest wait of a client that reads a short value meanwhile. */
  bystanderMs: number
}

export async function sendLoad(port: number, crowds: readonly Crowd[]): Promise<Outcome> {
  const members: Member[] = []
  const join = async (first: Crowd['first'] = ['PING']) => {
    const member = new Member(port)
    members.push(member)
    await once(member.socket, 'connect')
    member.socket.write(encodeRequest(first))
    await member.expect(1)
    return member
  }
  const leave = () => {
    for (const { socket } of members) socket.destroy()
  }
  const timer = setTimeout(leave, PATIENCE_MS)
  const starts: (() => Promise<void>)[] = []
  for (const crowd of crowds) {
    const bytes = Buffer.concat(crowd.requests.map(encodeRequest))
    for (let left = crowd.clients; left > 0; left -= 100) {
      const some = await Promise.all(Array.from({ length: Math.min(left, 100) }, () => join(crowd.first)))
      starts.push(...some.map(member => () => member.send(bytes, crowd)))
    }
  }
  const bystander = await join()
  let [ms, bystanderMs] = [0, 0]
  const began = now()
  Promise.all(starts.map(start => start())).then(() => (ms = now() - began))
  while (ms === 0) {
    const asked = now()
    bystander.socket.write('GET short\r\n')
    await bystander.expect(1)
    bystanderMs = Math.max(bystanderMs, now() - asked)
    await sleep(10)
  }
  clearTimeout(timer)
  leave()
  return { ms, bystanderMs, errors: members.reduce((sum, { errors }) => sum + errors, 0) }
}
