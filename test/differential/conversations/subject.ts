/*
 * The servers for the conversations: Holdfast, and a real redis-server, which proves that their expectations
 * are right.
 */
import { converse } from '../../support/conversation.ts'
import { show } from '../../support/reply.ts'
import { type ProcessOptions, type ServerProcess, startHoldfast, startRedis } from '../../support/servers.ts'

const patienceMs = 60_000

export class Subject {
  readonly isHoldfast: boolean
  /** Starts another server of the same kind. */
  readonly start: (options?: ProcessOptions) => Promise<ServerProcess>
  /** Exists from the first hook or test on. */
  server!: ServerProcess

  constructor(isHoldfast: boolean) {
    this.isHoldfast = isHoldfast
    this.start = isHoldfast ? startHoldfast : startRedis
  }

  /** Runs a conversation with the server, see conversation.ts. */
  converse(text: string): Promise<void> {
    return converse(this.server, text)
  }

  /** Resolves when exactly `count` clients wait in blocking commands. */
  async untilBlocked(count: number): Promise<void> {
    const observer = await this.server.connect()
    const end = Date.now() + patienceMs
    const wanted = new RegExp(`blocked_clients:${count}\\D`)
    while (!wanted.test(show(await observer.send('INFO', 'clients')))) {
      if (Date.now() > end) throw new Error(`after ${patienceMs} ms not ${count} clients wait`)
    }
    observer.close()
  }
}
