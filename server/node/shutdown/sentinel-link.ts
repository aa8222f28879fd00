/** A short conversation with a sentinel, for a task: one request at a time, and a timeout for every wait. */
import type { Dial } from '../../../shared/ports/dial.ts'
import type { Network } from '../../../shared/ports/network.ts'
import type { Timers } from '../../../shared/ports/timers.ts'
import { type ClientLimits, RespClient } from '../../../shared/resp/client.ts'
import { knock } from '../../../shared/resp/knock.ts'
import { isError, type Reply } from '../../../shared/resp/reply.ts'
import { authRequest } from '../../../shared/resp/request.ts'
import { type Task, waitFor } from '../../scheduler/task.ts'

const ANSWER_WITHIN_MS = 1000
const LIMITS: ClientLimits = { replyBytes: 16 * 1024, requests: 1 }

/** An error reply, or the reason why there is no reply. */
export class SentinelError extends Error {}

export type Answer = Reply | SentinelError

export class SentinelLink {
  private readonly timers: Timers
  private readonly client: RespClient
  private failure: SentinelError | null = null
  private resume: (reply: Reply) => void = () => {}

  constructor(network: Network, timers: Timers, host: string, port: number) {
    const dial: Dial = {
      connect: (host, port, events) =>
        network.dial({ host, port, source: '', tls: 'tls-replication' }, events),
    }
    this.timers = timers
    this.client = new RespClient(dial, host, port, LIMITS, {
      opened: () => this.resume(null),
      closed: reason => this.fail(reason ?? 'the connection was closed'),
    })
  }

  /**
   * Waits for the connection, and tries the logins in turn; the password '' needs no AUTH.
   * @throws SentinelError
   */
  *logIn(logins: readonly [user: string, password: string][]): Task {
    yield* this.wait()
    for (const [at, [user, password]] of logins.entries()) {
      if (password === '') return
      const answer = yield* this.ask(...authRequest(user, password))
      if (!(answer instanceof SentinelError)) return
      // A sentinel without a password obeys whoever knows that of its servers.
      if (answer.message.includes('without any password configured'))
        return void (yield* this.ask('AUTH', 'default', logins.at(-1)![1]))
      if (at === logins.length - 1) throw answer
    }
  }

  /**
   * Sends one request; an error reply is a valid result.
   * @throws SentinelError when there is no reply in time
   */
  *ask(name: string, ...args: string[]): Task<Answer> {
    this.client.ask([knock(name), ...args], reply => this.resume(reply))
    const reply = yield* this.wait()
    return isError(reply) ? new SentinelError(reply.error) : reply
  }

  close(): void {
    this.client.destroy()
  }

  private *wait(): Task<Reply> {
    if (this.failure !== null) throw this.failure
    const late = (): void => this.fail(`no answer within ${ANSWER_WITHIN_MS} ms`)
    const timer = this.timers.after(ANSWER_WITHIN_MS, late)
    const reply = yield* waitFor<Reply>(resume => (this.resume = resume))
    timer.cancel()
    if (this.failure !== null) throw this.failure
    return reply
  }

  private fail(reason: string): void {
    this.failure ??= new SentinelError(reason)
    this.close()
    this.resume(null)
  }
}
