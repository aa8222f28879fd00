/* A client on the virtual network. Replies are raw RESP, one character per byte. */
import { latin1 } from '../../../shared/bytes/text.ts'
import type { Transport } from '../../../shared/ports/transport.ts'
import { Life } from './life.ts'
import type { World } from './world.ts'

export class VirtualClient {
  /** The replies that have arrived and were not taken by `ask`. */
  readonly replies: string[] = []
  isClosed = false
  private readonly world: World
  readonly socket: Transport
  private isOpen = false
  /** The beginning of the next reply. */
  received = ''
  /** What arrives is no RESP, and stays in `received`. */
  keepsBytes = false

  /** Lets time pass until the connection is open or refused. */
  constructor(world: World, host: string, port = 6379, from = 'client') {
    this.world = world
    this.socket = world.network.dial(new Life(world.time, from), host, port, {
      opened: () => (this.isOpen = true),
      data: (chunk, n) => this.receive(latin1(chunk, 0, n)),
      closed: () => (this.isClosed = true),
    })
    world.runUntil(() => this.isOpen || this.isClosed)
  }

  /** Sends a request whose words are separated by blanks, without waiting. */
  send(line: string): void {
    const bytes = requests([line])
    this.socket.send(bytes, 0, bytes.length)
  }

  /** Sends a part of a request. */
  write(text: string): void {
    this.socket.send(Buffer.from(text, 'latin1'), 0, text.length)
  }

  /** Sends a few requests so that they arrive in one read. */
  sendAtOnce(lines: readonly string[]): void {
    const { network } = this.world
    const bytes = requests(lines)
    network.splitsPackets = false
    this.socket.send(bytes, 0, bytes.length)
    this.world.run(2 * network.slowestMs)
    network.splitsPackets = true
  }

  /** Lets time pass until the reply has arrived; null if the connection is closed instead. */
  ask(line: string): string | null {
    this.send(line)
    this.world.runUntil(() => this.replies.length > 0 || this.isClosed)
    return this.replies.shift() ?? null
  }

  close(): void {
    this.socket.destroy()
  }

  private receive(text: string): void {
    this.received += text
    // To look at a large reply copies it, so that is done only when it may have ended.
    if (this.keepsBytes || !text.includes('\n')) return
    for (let end = endOfReply(this.received, 0); end > 0; end = endOfReply(this.received, 0)) {
      this.replies.push(this.received.slice(0, end - 2))
      this.received = this.received.slice(end)
    }
  }
}

/** One character per byte. */
export function request(words: readonly string[]): string {
  let text = `*${words.length}\r\n`
  for (const word of words) text += `$${word.length}\r\n${word}\r\n`
  return text
}

/** The bytes of a pipeline of requests whose words are separated by blanks. */
export function requests(lines: readonly string[]): Buffer {
  return Buffer.from(lines.map(line => request(line.split(' '))).join(''), 'latin1')
}

/** Where the RESP2 reply that begins at `start` ends; -1 while it is incomplete. */
export function endOfReply(text: string, start: number): number {
  let end = start
  for (let missing = 1; missing > 0; missing--) {
    const type = text[end]
    const lineEnd = text.indexOf('\r', end)
    if (lineEnd < 0) return -1
    const hasCount = (type === '$' || type === '*') && text[end + 1] !== '-'
    let count = 0
    if (hasCount) for (let at = end + 1; at < lineEnd; at++) count = count * 10 + text.charCodeAt(at) - 48
    end = lineEnd + 2
    if (type === '*') missing += count
    else if (hasCount) end += count + 2
  }
  return end > text.length ? -1 : end
}
