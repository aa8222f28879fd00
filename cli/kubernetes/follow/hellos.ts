/**
 * Listens to the hellos that sentinels publish on each server that they watch, also on one that they have
 * deposed. That needs no login at any sentinel, and no route to one.
 */
import { fromUtf8, utf8 } from '../../../shared/config/split-args.ts'
import type { Peer } from '../../../shared/io/net/conversation.ts'
import { Dialled } from '../../../shared/io/net/dialled.ts'
import type { Dial } from '../../../shared/ports/dial.ts'
import { RespClient } from '../../../shared/resp/client.ts'
import { isError } from '../../../shared/resp/reply.ts'
import { authRequest } from '../../../shared/resp/request.ts'
import type { Source } from './source.ts'

const CHANNEL = '__sentinel__:hello'
const LIMITS = { replyBytes: 1 << 20, requests: 2 }
const RETRY_MS = 1000
/** A connection may be lost without a word. */
const SILENCE_MS = 15_000

export interface Hello {
  readonly id: string
  readonly sentinel: Peer
  readonly name: string
  readonly primary: Peer
  readonly epoch: number
}

export class Hellos implements Disposable {
  private client: RespClient | null = null
  private server: Peer | null = null
  private dueAt = 0
  private readonly source: Source
  private readonly hear: (hello: Hello) => void
  private readonly refused: (why: string) => void

  constructor(source: Source, hear: (hello: Hello) => void, refused: (why: string) => void) {
    this.source = source
    this.hear = hear
    this.refused = refused
  }

  /** To be called again and again. */
  listenAt(server: Peer): void {
    if (server === this.server && performance.now() < this.dueAt) return
    const { serverUser, password, secure } = this.source
    const dial: Dial = { connect: (host, port, events) => new Dialled({ host, port }, secure, events) }
    this.client?.destroy()
    this.server = server
    this.dueAt = performance.now() + SILENCE_MS
    this.client = new RespClient(dial, server.host, server.port, LIMITS, {
      pushed: message => Array.isArray(message) && this.read(utf8(String(message[2]))),
      closed: () => (this.dueAt = performance.now() + RETRY_MS),
    })
    if (password !== '') this.client.ask(authRequest(fromUtf8(serverUser), fromUtf8(password)), () => {})
    this.client.ask(['SUBSCRIBE', CHANNEL], reply => {
      if (!isError(reply)) return
      this.refused(
        `No failover of ${server.host}:${server.port} would be noticed, and writes could be lost in one. ` +
          `If it has sentinels, name them in follow.host, or allow +subscribe &${CHANNEL} (${reply.error})`,
      )
    })
  }

  private read(text: string): void {
    const [host = '', port, id = '', , name = '', primaryHost = '', primaryPort, epoch = ''] = text.split(',')
    if (!/^\d+$/.test(epoch)) return
    this.dueAt = performance.now() + SILENCE_MS
    const primary = { host: primaryHost, port: Number(primaryPort) }
    this.hear({ id, sentinel: { host, port: Number(port) }, name, primary, epoch: Number(epoch) })
  }

  [Symbol.dispose](): void {
    this.client?.destroy()
  }
}
