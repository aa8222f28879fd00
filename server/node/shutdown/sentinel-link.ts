/**
 * A short conversation with a sentinel: one connection, one request at a time, and a timeout for every wait.
 * Texts have one character per byte.
 */
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Network } from '../../../shared/ports/network.ts'
import type { Timers } from '../../../shared/ports/timers.ts'
import type { Transport } from '../../../shared/ports/transport.ts'
import { type Task, waitFor } from '../scheduler/task.ts'

const ANSWER_WITHIN_MS = 1000
/** Far more than the replies to our few requests have, in bytes. */
const REPLY_MAX = 16 * 1024

/** An error reply, or the reason why there is no reply. */
export class SentinelError extends Error {}

/** Integers are texts too. */
export type Answer = string | null | SentinelError | Answer[]

export class SentinelLink {
  private readonly timers: Timers
  private readonly socket: Transport
  private isOpen = false
  private received = ''
  private failure: SentinelError | null = null
  private wake = (): void => {}

  constructor(network: Network, timers: Timers, host: string, port: number) {
    this.timers = timers
    this.socket = network.dial(
      { host, port, source: '', tls: 'tls-replication' },
      {
        opened: () => {
          this.isOpen = true
          this.wake()
        },
        data: (chunk, n) => {
          this.received += latin1(chunk.subarray(0, n))
          if (this.received.length > REPLY_MAX) this.fail('its reply is too long')
          else this.wake()
        },
        closed: reason => this.fail(reason ?? 'the connection was closed'),
      },
    )
  }

  /**
   * Waits for the connection, and authenticates unless the password is ''.
   * @throws SentinelError
   */
  *logIn(user: string, password: string): Task {
    yield* this.wait(() => (this.isOpen ? true : null))
    if (password === '') return
    const answer = yield* this.ask('AUTH', ...(user === '' ? [] : [user]), password)
    // A sentinel without a password needs none.
    if (answer instanceof SentinelError && !answer.message.includes('without any password configured'))
      throw answer
  }

  /**
   * Sends one request; an error reply is a valid result.
   * @throws SentinelError when there is no reply in time
   */
  *ask(...words: string[]): Task<Answer> {
    const request = latin1Bytes(
      `*${words.length}\r\n${words.map(word => `$${word.length}\r\n${word}\r\n`).join('')}`,
    )
    this.socket.send(request, 0, request.length)
    const { answer, end } = yield* this.wait(() => readAnswer(this.received, 0))
    this.received = this.received.slice(end)
    return answer
  }

  close(): void {
    this.socket.destroy()
  }

  private *wait<T>(look: () => T | null): Task<T> {
    const timer = this.timers.after(ANSWER_WITHIN_MS, () =>
      this.fail(`no answer within ${ANSWER_WITHIN_MS} ms`),
    )
    try {
      for (;;) {
        const result = look()
        if (result !== null) return result
        if (this.failure !== null) throw this.failure
        yield* waitFor(resume => {
          this.wake = resume
        })
      }
    } finally {
      timer.cancel()
    }
  }

  private fail(reason: string): void {
    this.failure ??= new SentinelError(reason)
    this.close()
    this.wake()
  }
}

/**
 * The RESP2 reply that begins at `start`, and where it ends; null while it is incomplete.
 * @throws SentinelError for anything else, and for an array within an array
 */
function readAnswer(text: string, start: number): { answer: Answer; end: number } | null {
  const lineEnd = text.indexOf('\r\n', start)
  if (lineEnd < 0) return null
  const type = text[start]
  const line = text.slice(start + 1, lineEnd)
  let end = lineEnd + 2
  if (type === '+' || type === ':') return { answer: line, end }
  if (type === '-') return { answer: new SentinelError(line), end }
  const isCounted = type === '$' || (type === '*' && start === 0)
  if (!isCounted || !/^(-1|\d+)$/.test(line)) throw new SentinelError('its reply is not that of a sentinel')
  const count = Number(line)
  if (count < 0) return { answer: null, end }
  if (type === '$') {
    return end + count + 2 > text.length
      ? null
      : { answer: text.slice(end, end + count), end: end + count + 2 }
  }
  const answer: Answer[] = []
  while (answer.length < count) {
    const item = readAnswer(text, end)
    if (item === null) return null
    answer.push(item.answer)
    end = item.end
  }
  return { answer, end }
}
