/**
 * One connection to a server or a sentinel, for one attempt. It authenticates, sets its name, subscribes if
 * it is for hellos, and from then on carries requests. It never reconnects: whether and when to try again is
 * decided by the core, which is why this uses a socket and not a client library.
 */

import { REFUSED } from '../../shared/ports/dial.ts'
import type { Timer } from '../../shared/ports/timers.ts'
import type { Transport } from '../../shared/ports/transport.ts'
import { HELLO_CHANNEL, SENTINEL_LIBRARY } from '../../shared/replication/hello.ts'
import type { OpenLink, Reply, Send } from '../core/events.ts'
import type { SentinelPorts } from './ports.ts'
import { encodeRequest, ReplyParser, ReplyProtocolError } from './reply-parser.ts'

/** The events of a link. None follows `down`. */
export interface LinkEvents {
  up(localAddress: string): void
  down(reason: string, refused: boolean): void
  reply(request: number, reply: Reply): void
  hello(text: string): void
  /**
   * The peer refused our password. As in Redis the link continues, although the peer will refuse everything
   * else.
   */
  authRefused(error: string): void
}

interface LinkOptions {
  /** Our address to connect from, '' for any. */
  readonly sourceAddress: string
  /** Whether host names may be resolved (resolve-hostnames). */
  readonly mayResolve: boolean
}

type LinkPorts = Pick<SentinelPorts, 'names' | 'network' | 'timers'>

/** A pending request; its last reply counts. */
interface Waiting {
  readonly request: number
  left: number
}

export class Link {
  private readonly open: OpenLink
  private readonly events: LinkEvents
  private readonly ports: LinkPorts
  private readonly parser: ReplyParser
  private readonly waiting: Waiting[]
  private readonly timer: Timer
  private socket: Transport | null
  /** Our own IP address on this connection. */
  private localAddress: string
  private ended: boolean
  private ready: boolean
  /** Replies still expected during login, in order. */
  private readonly greeting: ('auth' | 'setinfo' | 'setname' | 'subscribe')[]

  constructor(open: OpenLink, events: LinkEvents, ports: LinkPorts, options: LinkOptions) {
    this.open = open
    this.events = events
    this.ports = ports
    this.parser = new ReplyParser(reply => this.received(reply))
    this.waiting = []
    this.socket = null
    this.localAddress = ''
    this.ended = false
    this.ready = false
    this.greeting = []
    this.timer = ports.timers.after(open.timeoutMs, () => this.down('Connection timed out', false))
    ports.names.find(open.host, options.mayResolve, address => {
      if (address === null) this.down("Can't resolve the host name", false)
      else if (!this.ended) this.connect(address, options.sourceAddress)
    })
  }

  /** Sends the commands without waiting; the reply to the last is reported. */
  send({ request, commands }: Send): void {
    if (!this.ready) return
    this.waiting.push({ request, left: commands.length })
    this.write(commands)
  }

  /** Closes the link without a further event. */
  close(): void {
    this.ended = true
    this.timer.cancel()
    this.socket?.destroy()
  }

  private connect(address: string, source: string): void {
    const { host, port } = this.open
    this.socket = this.ports.network.dial(
      { host: address, name: host, port, source, tls: 'tls-replication' },
      {
        opened: (_transport, _addr, laddr) => {
          this.localAddress = plainAddress(laddr)
          this.greet()
        },
        data: (chunk, n) => this.feed(Buffer.from(chunk.subarray(0, n))),
        closed: reason => {
          if (reason !== null) this.ports.names.distrust(host)
          this.down(reason ?? 'Server closed the connection', reason === REFUSED)
        },
      },
    )
  }

  private write(requests: Send['commands']): void {
    const bytes = Buffer.from(requests.map(encodeRequest).join(''), 'latin1')
    this.socket?.send(bytes, 0, bytes.length)
  }

  private greet(): void {
    const { user, pass, authCommand, clientCommand, clientName, kind } = this.open
    const requests: string[][] = []
    if (pass !== null) {
      this.greeting.push('auth')
      requests.push(user === null ? [authCommand, pass] : [authCommand, user, pass])
    }
    this.greeting.push('setinfo', 'setname')
    requests.push([clientCommand, 'SETINFO', 'LIB-NAME', SENTINEL_LIBRARY])
    requests.push([clientCommand, 'SETNAME', clientName])
    if (kind === 'pubsub') {
      this.greeting.push('subscribe')
      requests.push(['SUBSCRIBE', HELLO_CHANNEL])
    }
    this.write(requests)
  }

  private feed(chunk: Buffer): void {
    if (this.ended) return
    try {
      this.parser.feed(chunk)
    } catch (error) {
      if (!(error instanceof ReplyProtocolError)) throw error
      this.down(`Protocol error: ${error.message}`, false)
    }
  }

  private received(reply: Reply): void {
    if (this.ended) return
    const step = this.greeting.shift()
    if (step !== undefined) this.greeted(step, reply)
    else if (this.open.kind === 'pubsub') this.message(reply)
    else this.answered(reply)
  }

  private greeted(step: 'auth' | 'setinfo' | 'setname' | 'subscribe', reply: Reply): void {
    const error = errorText(reply)
    if (error !== null && step === 'auth') this.events.authRefused(error)
    if (error !== null && step === 'subscribe') {
      this.down(error, false)
      return
    }
    if (this.greeting.length > 0) return
    this.timer.cancel()
    this.ready = true
    this.events.up(this.localAddress)
  }

  /** A message to a subscriber: only hellos matter. */
  private message(reply: Reply): void {
    if (!Array.isArray(reply)) return
    const [kind, channel, text] = reply
    if (kind === 'message' && channel === HELLO_CHANNEL && typeof text === 'string') this.events.hello(text)
  }

  private answered(reply: Reply): void {
    const first = this.waiting[0]
    if (first === undefined) {
      this.down('Protocol error: a reply that nobody asked for', false)
      return
    }
    if (--first.left > 0) return
    this.waiting.shift()
    this.events.reply(first.request, reply)
  }

  private down(reason: string, refused: boolean): void {
    if (this.ended) return
    this.close()
    this.events.down(reason, refused)
  }
}

function errorText(reply: Reply): string | null {
  return typeof reply === 'object' && reply !== null && 'error' in reply ? reply.error : null
}

/** The IP address of `ip:port` or `[ip]:port`; an IPv4 address from an IPv6 socket becomes IPv4. */
function plainAddress(address: string): string {
  return address.replace(/^\[?(?:::ffff:)?(.*?)\]?:\d+$/, '$1')
}
