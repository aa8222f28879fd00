/**
 * The requests of a session that may have hung or ended a server. The next one is told to refuse them. To
 * close the connection instead would make many client libraries send them again themselves.
 */
import type { Words } from '../../shared/resp/request.ts'
import type { Requests } from './requests.ts'

export class Suspects {
  /** Names the session in a server's busy signal. */
  readonly tag: number
  /** The number of the request that such a signal has named last. */
  named = 0
  /** The last request that was in flight when a server ended, and the last that was so twice. */
  private struck = 0
  private struckTwice = 0
  /** The run ID of the server that last got requests, if it has closed the connection without a farewell. */
  private brokenBy = ''
  private readonly requests: Requests

  constructor(requests: Requests, tag: number) {
    this.tag = tag
    this.requests = requests
  }

  get exist(): boolean {
    return Math.max(this.named, this.struckTwice) > this.requests.answered
  }

  broken(runId: string): void {
    this.brokenBy = runId
  }

  /** That server has given the replies that were committed, and the other requests are about to go to it. */
  attached(runId: string): void {
    const { next, sent } = this.requests
    // A request that blocks is in flight all the time.
    if (this.brokenBy !== '' && this.brokenBy !== runId && next?.kind !== 'blocking') {
      // The requests beside a named one are innocent.
      if (this.named <= this.requests.answered) [this.struckTwice, this.struck] = [this.struck, sent]
    }
    this.brokenBy = ''
  }

  refusal(): Words {
    return ['PROXY', 'REFUSE', String(this.named), String(this.struckTwice)]
  }
}
