/* A client's connection for code that runs as a task: each call waits for its replies, or gives up. */
import { type Task, waitFor } from '../../../server/scheduler/task.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import type { Transport } from '../../../shared/ports/transport.ts'
import { endOfReply, requests } from './client.ts'
import type { Life } from './life.ts'
import type { VirtualNetwork } from './network.ts'

export class Caller {
  isClosed = false
  private readonly life: Life
  private readonly socket: Transport
  private readonly replies: string[] = []
  private received = ''
  private isOpen = false
  private onEvent: () => void = () => {}

  constructor(network: VirtualNetwork, life: Life, host: string, port: number) {
    this.life = life
    this.socket = network.dial(life, host, port, {
      opened: () => {
        this.isOpen = true
        this.onEvent()
      },
      data: (chunk, n) => this.receive(latin1(chunk, 0, n)),
      closed: () => this.close(),
    })
  }

  /**
   * Sends the requests as a pipeline. Returns their replies as raw RESP; fewer if the connection is closed
   * before, which it is after `timeoutMs`.
   */
  *ask(lines: readonly string[], timeoutMs: number): Task<string[]> {
    const timer = this.life.after(timeoutMs, () => this.close())
    yield* this.until(() => this.isOpen)
    const bytes = requests(lines)
    if (!this.isClosed) this.socket.send(bytes, 0, bytes.length)
    yield* this.until(() => this.replies.length >= lines.length)
    timer.cancel()
    return this.replies.splice(0)
  }

  close(): void {
    this.isClosed = true
    this.socket.destroy()
    this.onEvent()
  }

  private *until(holds: () => boolean): Task {
    while (!this.isClosed && !holds()) {
      yield* waitFor(resume => {
        this.onEvent = () => {
          this.onEvent = () => {}
          resume()
        }
      })
    }
  }

  private receive(text: string): void {
    this.received += text
    for (let end = endOfReply(this.received, 0); end > 0; end = endOfReply(this.received, 0)) {
      this.replies.push(this.received.slice(0, end - 2))
      this.received = this.received.slice(end)
    }
    this.onEvent()
  }
}
