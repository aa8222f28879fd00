/**
 * The requests of a session that may have hung or ended a server. The next one is told to refuse them. To
 * close the connection instead would make many client libraries send them again themselves.
 */
import type { Words } from '../../shared/resp/request.ts'
import type { Requests } from './requests.ts'

export class Suspects {
  /** Names the session in a server's busy signal. */
  readonly tag: number
  /** The numbers of the requests that such a signal has named, and of the last that a server has had. */
  private named: number[] = []
  private inFlight = 0
  /** The last request that was in flight when a server ended, and the last that was so twice. */
  private struck = 0
  private struckTwice = 0
  /** The run ID of the server that last got requests, if it has closed the connection without a farewell. */
  private brokenBy = ''
  private wasBlocked = false
  private readonly requests: Requests

  constructor(requests: Requests, tag: number) {
    this.tag = tag
    this.requests = requests
  }

  get exist(): boolean {
    return Math.max(...this.named, this.struckTwice) > this.requests.answered
  }

  name(number: number): void {
    const { answered, count } = this.requests
    if (number <= count)
      this.named = [...this.named.filter(each => each > answered && each !== number), number]
  }

  /** @param hasLasted the connection has, so that a blocking request has kept the later ones from running */
  broken(runId: string, hasLasted: boolean): void {
    this.wasBlocked = hasLasted && this.requests.next?.kind === 'blocking'
    this.brokenBy = runId
  }

  /** A server has turned the session away for now. If it is the same process, nothing has ended it. */
  turnedAway(error: string): void {
    if (error.endsWith(`(run ${this.brokenBy})`)) this.brokenBy = ''
  }

  /** That server has given the replies that were committed, and the other requests are about to go to it. */
  attached(runId: string): void {
    const { sent } = this.requests
    this.inFlight = Math.max(this.inFlight, sent)
    if (this.brokenBy !== '' && this.brokenBy !== runId) {
      if (!this.wasBlocked) this.struckTwice = this.struck
      this.struck = sent
    }
    this.brokenBy = ''
  }

  /** The numbers after the last reply will be those of other requests. */
  withdrawn(): void {
    this.named = []
    this.inFlight = this.struck = this.struckTwice = 0
  }

  refusal(): Words {
    return ['PROXY', 'REFUSE', ...[this.struckTwice, this.inFlight, ...this.named].map(String)]
  }
}
