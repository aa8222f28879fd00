/**
 * A short conversation with a server or a sentinel: one connection, one request at a time, and a timeout for
 * every wait. It is for occasional questions (which server is the primary?). A client library with queues and
 * reconnections would hide what matters here: whether this peer replied, and when.
 */
import type { Socket } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import RedisParser from 'redis-parser'
import { dial } from './dial.ts'

/** An error reply, or the value: bulk strings are texts, integers numbers. */
export type Answer = string | number | null | Error | Answer[]

export interface Peer {
  readonly host: string
  readonly port: number
}

interface Waiter {
  resolve(answer: Answer): void
  reject(error: Error): void
}

export class Conversation {
  private readonly socket: Socket
  private readonly answerWithinMs: number
  private waiting: Waiter | null
  private failure: Error | null

  private constructor(socket: Socket, answerWithinMs: number) {
    this.socket = socket
    this.answerWithinMs = answerWithinMs
    this.waiting = null
    this.failure = null
    const parser = new RedisParser({
      returnReply: reply => this.answered(reply as Answer),
      returnError: error => this.answered(error),
      returnFatalError: error => this.fail(error),
    })
    socket.setNoDelay(true)
    socket.on('data', chunk => parser.execute(chunk as Buffer))
    socket.on('error', error => this.fail(error))
    socket.on('close', () => this.fail(new Error('the connection was closed')))
  }

  /**
   * Opens a connection, with TLS if `secure` has options for it. `passwords` are user (may be '') and
   * password; if the password is '', no AUTH is sent. Rejects with the system's error, with a timeout, or
   * when the peer refuses the password.
   */
  static async open(
    { host, port }: Peer,
    answerWithinMs: number,
    [user, password]: readonly [string, string] = ['', ''],
    secure: ConnectionOptions | null = null,
  ): Promise<Conversation> {
    const { promise: ready, resolve } = Promise.withResolvers<void>()
    const conversation = new Conversation(dial({ host, port }, secure, resolve), answerWithinMs)
    await conversation.wait(waiter => void ready.then(() => waiter.resolve(null)))
    if (password !== '') {
      const answer = await conversation.ask('AUTH', ...(user === '' ? [] : [user]), password)
      // A peer without a password needs none.
      const needless = answer instanceof Error && /without any password configured/.test(answer.message)
      if (answer instanceof Error && !needless) {
        conversation.close()
        throw answer
      }
    }
    return conversation
  }

  /** Sends one request; an error reply is a valid result. Rejects when the peer does not reply in time. */
  ask(...words: string[]): Promise<Answer> {
    const parts = words.map(word => `$${Buffer.byteLength(word)}\r\n${word}\r\n`)
    return this.wait(() => this.socket.write(`*${words.length}\r\n${parts.join('')}`))
  }

  close(): void {
    this.socket.destroy()
  }

  private wait(begin: (waiter: Waiter) => void): Promise<Answer> {
    if (this.failure !== null) return Promise.reject(this.failure)
    return new Promise((resolve, reject) => {
      const late = () => this.fail(new Error(`no answer within ${this.answerWithinMs} ms`))
      const timer = setTimeout(late, this.answerWithinMs)
      const settle = () => {
        clearTimeout(timer)
        this.waiting = null
      }
      this.waiting = {
        resolve: answer => {
          settle()
          resolve(answer)
        },
        reject: error => {
          settle()
          reject(error)
        },
      }
      begin(this.waiting)
    })
  }

  private answered(answer: Answer): void {
    this.waiting?.resolve(answer)
  }

  private fail(error: Error): void {
    this.failure ??= error
    this.socket.destroy()
    this.waiting?.reject(this.failure)
  }
}
