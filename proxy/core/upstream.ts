/** One connection to a server for one client: dials, attaches, and then passes bytes both ways. */
import { copyBytes } from '../../shared/bytes/copy.ts'
import { digits, writeInteger } from '../../shared/bytes/integer.ts'
import { copyOf, latin1Bytes } from '../../shared/bytes/text.ts'
import { viewedBuffer } from '../../shared/bytes/view.ts'
import { isLoopback } from '../../shared/client/local.ts'
import type { DialEvents } from '../../shared/ports/dial.ts'
import type { Transport } from '../../shared/ports/transport.ts'
import {
  type Attachment,
  CROWDED,
  PROXY_VERSION,
  RECOVERED_BYTES_MAX,
} from '../../shared/resp/proxy-protocol.ts'
import { isError, type Reply } from '../../shared/resp/reply.ts'
import { ReplyParser, ReplyProtocolError } from '../../shared/resp/reply-parser.ts'
import { encodeRequest, type Words } from '../../shared/resp/request.ts'
import type { Address } from '../config/directives.ts'
import type { ProxyPorts } from './ports.ts'
import { NO_TRUNK, type Trunks } from './trunks.ts'

const SCRATCH = viewedBuffer(128 * 1024)
const ACK_BYTES = SCRATCH.write('*2\r\n$5\r\nPROXY\r\n$')
const WOULD_BE_LOCAL =
  'DENIED This server cannot be told who a client is, and would take a remote one for local, like the proxy'

/** The reply to PROXY ATTACH. */
export interface Welcome {
  /** `sync set:log offset`; '' if the server does not record. */
  readonly resumeToken: string
  readonly isBelieved: boolean
  /** The requests after `replies` may be sent again. */
  readonly mayGoOn: boolean
  /** Replies wait for a quorum, unless the client chooses otherwise. */
  readonly confirms: boolean
  readonly replies: Uint8Array
  readonly clientId: number
  /** The record of a growth to shards, or ''. */
  readonly growth: string
}

/** None follows `lost`, `refused`, `killed` or `close`. */
export interface UpstreamEvents {
  /** Bytes have come. Returns for how many ms they have to wait. It may close the connection. */
  arriving(): number
  /** Null from a server without PROXY: Redis or Valkey. */
  attached(welcome: Welcome | null): void
  received(chunk: Uint8Array, n: number): void
  /** Null if the server has just closed it. */
  lost(reason: string | null): void
  /** The server would not take this client. */
  refused(error: string): void
  /** It has closed the session's last connection on purpose, or lacks its writes. */
  killed(reason: 'server' | 'lost-writes'): void
}

export class Upstream {
  readonly address: Address
  transport: Transport
  isOpen = false
  knowsProxies = true
  /** Its server's run ID, or else address; and whether the server has closed it. */
  runId: string
  isBroken = false
  private isClosed = false
  private isAnonymous = false
  private isLoopback = false
  /** Null once it is attached. */
  private parser: ReplyParser | null = null
  /** The events that wait; see `arriving`. */
  private delayed: (() => void)[] | null = null
  private readonly hub: { readonly ports: ProxyPorts; readonly trunks: Trunks }
  private readonly wish: Attachment
  private readonly events: UpstreamEvents

  constructor(hub: Upstream['hub'], address: Address, wish: Attachment, events: UpstreamEvents) {
    this.address = address
    this.runId = `${address.host}:${address.port}`
    this.hub = hub
    this.wish = wish
    this.events = events
    this.transport = this.dial(true)
  }

  private dial(mayShare: boolean): Transport {
    const isCurrent = (): boolean => !this.isClosed && transport === this.transport
    this.parser = new ReplyParser(
      { replyBytes: 2 * RECOVERED_BYTES_MAX },
      reply => isCurrent() && this.parser !== null && this.answered(reply),
    )
    const events: DialEvents = {
      opened: (_transport, _addr, laddr) => {
        this.isOpen = true
        this.isLoopback = isLoopback(laddr)
        this.ask([['PROXY', 'ATTACH', JSON.stringify(this.wish)]])
      },
      data: (chunk, n) => {
        if (!isCurrent()) return
        const delayMs = this.delayed === null ? this.events.arriving() : 0
        if (this.isClosed) return
        if (delayMs > 0) this.delay(delayMs)
        if (this.delayed === null) return this.take(chunk, n)
        const copy = copyOf(chunk, 0, n)
        this.delayed.push(() => isCurrent() && this.take(copy, n))
      },
      closed: reason => {
        if (!isCurrent()) return
        if (this.delayed !== null) return void this.delayed.push(() => events.closed(reason))
        this.isBroken = reason !== NO_TRUNK
        if (this.isBroken) this.events.lost(reason)
        else this.transport = this.dial(false)
      },
    }
    const { ports, trunks } = this.hub
    const transport = mayShare
      ? trunks.dial(this.address, events)
      : ports.dial(this.address, events, this.isAnonymous ? 'anonymous' : undefined)
    return transport
  }

  private delay(ms: number): void {
    const delayed: (() => void)[] = (this.delayed = [])
    this.hub.ports.timers.after(Math.ceil(ms), () => {
      this.delayed = null
      for (const act of delayed) act()
    })
  }

  private take(chunk: Uint8Array, n: number): void {
    if (this.parser === null) this.events.received(chunk, n)
    else this.parse(chunk, n)
  }

  private parse(chunk: Uint8Array, n: number): void {
    try {
      this.parser!.feed(chunk, n)
    } catch (error) {
      if (!(error instanceof ReplyProtocolError)) throw error
      if (!this.isClosed) this.events.lost(`Protocol error: ${error.message}`)
    }
  }

  private answered(reply: Reply): void {
    const { events, wish } = this
    this.parser = null
    if (Array.isArray(reply)) {
      const [resumeToken, isBelieved, mayGoOn, confirms, replies, version, runId, clientId, growth] = reply
      if (!(Number(version) >= PROXY_VERSION))
        return events.lost('It is older than Holdfast 0.7.0: upgrade it')
      this.runId = String(runId)
      this.hub.trunks.learn(true)
      return events.attached({
        resumeToken: String(resumeToken),
        isBelieved: isBelieved === 1,
        mayGoOn: mayGoOn === 1,
        confirms: confirms === 1,
        clientId: Number(clientId),
        growth: String(growth ?? ''),
        replies: latin1Bytes(String(replies)),
      })
    }
    const error = isError(reply) ? reply.error : 'An unexpected reply'
    if (error.startsWith('CLOSED')) return events.killed('server')
    if (error.startsWith('LOST')) return events.killed('lost-writes')
    if (error === CROWDED && this.hub.trunks.staysCrowded()) return this.takeSocket()
    // A session that has had a place waits for one.
    if (error.startsWith('DENIED') || (error.startsWith('ERR max number') && wish.answered === 0))
      return events.refused(error)
    if (!/^(ERR unknown command|NOAUTH)/.test(error)) return events.lost(error)
    if (wish.isRemote && this.isLoopback) return events.refused(WOULD_BE_LOCAL)
    if (wish.lacksCertificate && !this.isAnonymous) {
      // Only its handshake can say whether this server would take the client.
      this.isAnonymous = true
      return this.takeSocket()
    }
    this.knowsProxies = false
    this.hub.trunks.learn(false)
    events.attached(null)
  }

  private takeSocket(): void {
    this.isOpen = false
    this.transport.destroy()
    this.transport = this.dial(false)
  }

  ask(requests: readonly Words[], more: Uint8Array = Buffer.alloc(0)): void {
    const bytes = Buffer.concat([...requests.map(encodeRequest), more])
    if (bytes.length > 0) this.transport.send(bytes, 0, bytes.length)
  }

  /** Sends `buf[from, to)`, and before it in the same write how many replies have arrived. */
  sendWithAck(answered: number, buf: Uint8Array, from: number, to: number): void {
    const at = endLine(
      writeInteger(SCRATCH, endLine(writeInteger(SCRATCH, ACK_BYTES, digits(answered))), answered),
    )
    const n = Math.min(to - from, SCRATCH.length - at)
    copyBytes(buf, from, SCRATCH, at, n)
    this.transport.send(SCRATCH, 0, at + n)
    if (from + n < to) this.transport.send(buf, from + n, to)
  }

  pause(paused: boolean): void {
    if (!this.isClosed) this.transport.pause(paused)
  }

  /** @param now whether unsent bytes are dropped */
  close(now: boolean): void {
    this.isClosed = true
    if (now) this.transport.destroy()
    else this.transport.end()
  }
}

function endLine(at: number): number {
  SCRATCH[at] = 13
  SCRATCH[at + 1] = 10
  return at + 2
}
