/**
 * A short conversation with a server or a sentinel, in promises and UTF-8 text, with a timeout for every
 * wait. It is for occasional questions (which server is the primary?).
 */
import type { ConnectionOptions } from 'node:tls'
import { fromUtf8, utf8 } from '../../config/split-args.ts'
import type { Dial } from '../../ports/dial.ts'
import { type ClientLimits, RespClient } from '../../resp/client.ts'
import { knock } from '../../resp/knock.ts'
import { isError, type Reply } from '../../resp/reply.ts'
import { authRequest } from '../../resp/request.ts'
import { Dialled } from './dialled.ts'

/** An error reply, or the value: bulk strings are texts, integers numbers. */
export type Answer = string | number | null | Error | Answer[]

export interface Peer {
  readonly host: string
  readonly port: number
}

const LIMITS: ClientLimits = { replyBytes: 16 * 1024 * 1024, requests: 16 }
const CLOSED = 'the connection was closed'

export class Conversation {
  private readonly client: RespClient
  private readonly answerWithinMs: number
  private readonly opened = Promise.withResolvers<void>()
  /** How to end each wait that is under way. */
  private readonly waits = new Set<(error: Error) => void>()
  private failure: Error | null = null
  private hasKnocked = false

  private constructor({ host, port }: Peer, answerWithinMs: number, secure: ConnectionOptions | null) {
    const dial: Dial = {
      // Node's own errors name the address.
      connect: (host, port, events) =>
        new Dialled({ host, port }, secure, events).socket.on('error', error => this.fail(error)),
    }
    this.answerWithinMs = answerWithinMs
    this.client = new RespClient(dial, host, port, LIMITS, {
      opened: () => this.opened.resolve(),
      closed: reason => this.fail(new Error(reason ?? CLOSED)),
    })
  }

  /**
   * Opens a connection, with TLS if `secure` has options for it. `passwords` are user (may be '') and
   * password; if the password is '', no AUTH is sent. Rejects with the system's error, with a timeout, or
   * when the peer refuses the password.
   */
  static async open(
    peer: Peer,
    answerWithinMs: number,
    [user, password]: readonly [string, string] = ['', ''],
    secure: ConnectionOptions | null = null,
  ): Promise<Conversation> {
    const conversation = new Conversation(peer, answerWithinMs, secure)
    await conversation.wait(resolve => void conversation.opened.promise.then(() => resolve(null)))
    const answer = password === '' ? null : await conversation.ask(...authRequest(user, password))
    // A peer without a password needs none.
    if (answer instanceof Error && !answer.message.includes('without any password configured')) {
      conversation.close()
      throw answer
    }
    return conversation
  }

  /** Sends one request; an error reply is a valid result. Rejects when the peer does not reply in time. */
  ask(...words: string[]): Promise<Answer> {
    if (!this.hasKnocked) words[0] = knock(words[0]!)
    this.hasKnocked = true
    return this.wait(resolve => this.client.ask(words.map(fromUtf8), reply => resolve(decode(reply))))
  }

  close(): void {
    this.fail(new Error(CLOSED))
  }

  private wait(begin: (resolve: (answer: Answer) => void) => void): Promise<Answer> {
    if (this.failure !== null) return Promise.reject(this.failure)
    const { promise, resolve, reject } = Promise.withResolvers<Answer>()
    const late = () => this.fail(new Error(`no answer within ${this.answerWithinMs} ms`))
    const timer = setTimeout(late, this.answerWithinMs)
    this.waits.add(reject)
    begin(resolve)
    return promise.finally(() => {
      clearTimeout(timer)
      this.waits.delete(reject)
    })
  }

  private fail(error: Error): void {
    this.failure ??= error
    this.client.destroy()
    for (const reject of this.waits) reject(this.failure)
  }
}

function decode(reply: Reply): Answer {
  if (Array.isArray(reply)) return reply.map(decode)
  if (isError(reply)) return new Error(utf8(reply.error))
  return typeof reply === 'string' ? utf8(reply) : reply
}
