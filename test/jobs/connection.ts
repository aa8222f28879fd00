/* The judge's own connection to a process. It shares no code with the tools that it judges. */
import RedisParser from 'redis-parser'
import { request } from '../simulation/world/client.ts'
import type { Host, Testbed, Wire } from './testbed.ts'

/** Stands for each reply that will never come. */
export const CLOSED = new Error('the connection is closed')
const ANSWER_MS = 30_000

export class Connection {
  isClosed = false
  private readonly bed: Testbed
  private readonly wire: Wire
  private readonly waiting: ((reply: unknown) => void)[] = []

  constructor(bed: Testbed, host: Host, port: number, ca: string | null) {
    this.bed = bed
    const answer = (reply: unknown): void => this.waiting.shift()?.(reply)
    const parser = new RedisParser({ returnReply: answer, returnError: answer })
    this.wire = bed.dial(
      host,
      port,
      ca,
      bytes => parser.execute(bytes),
      () => this.close(),
    )
  }

  send(words: readonly string[], answered: (reply: unknown) => void): void {
    if (this.isClosed) return answered(CLOSED)
    this.waiting.push(answered)
    this.wire.write(Buffer.from(request(words.map(word => Buffer.from(word).toString('latin1'))), 'latin1'))
  }

  /** A pipeline. An error is a reply too. */
  async ask(requests: readonly (readonly string[])[]): Promise<unknown[]> {
    const replies: unknown[] = []
    for (const words of requests) this.send(words, reply => replies.push(reply))
    for (const deadline = this.bed.nowMs() + ANSWER_MS; replies.length < requests.length;) {
      await this.bed.sleep(4)
      if (this.bed.nowMs() > deadline) this.close()
    }
    return replies
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.wire.close()
    for (const answered of this.waiting.splice(0)) answered(CLOSED)
  }
}
