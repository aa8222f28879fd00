/** What a session asks the next server about its requests in flight, and what follows from the answer. */
import type { Attachment } from '../../shared/resp/proxy-protocol.ts'
import type { Requests } from './requests.ts'
import type { Welcome } from './upstream.ts'

export class Outcomes {
  attempt = 0
  /** '' while no server records. */
  ticket = ''
  /** The sync set that confirms its writes, or ''; and whether a failover may have lost some of them. */
  private confirmedBy = ''
  private mayHaveLost = false
  /** Its last server confirmed writes unless the client chose otherwise. */
  private confirmsByDefault = false
  private readonly requests: Requests

  constructor(requests: Requests) {
    this.requests = requests
  }

  /** A WAIT would vouch for writes that this server may never have had. */
  get waitsInVain(): boolean {
    return this.mayHaveLost && this.requests.lastWait > this.requests.answered
  }

  get isConfirmed(): boolean {
    return this.confirmedBy !== ''
  }

  question(): Pick<Attachment, 'attempt' | 'ticket' | 'answered' | 'doubts'> {
    const { requests, ticket } = this
    return { attempt: ++this.attempt, ticket, answered: requests.answered, doubts: requests.doubts() }
  }

  /** Whether the requests that the welcome has not answered may be sent again. */
  mayGoOn(welcome: Welcome | null): boolean {
    const { answered, areKept, sent } = this.requests
    return (welcome?.mayGoOn ?? sent === answered) && areKept
  }

  /**
   * Another sync set confirms writes now, as after an accepted loss or the forced promotion of a site. No
   * server has told us where the confirmed writes of this session end, so it may have lost some.
   */
  followsLoss(welcome: Welcome | null, hasOptedIn: boolean): boolean {
    if (!(this.confirmsByDefault || hasOptedIn) || this.ticket === '' || !welcome?.ticket) return false
    return welcome.ticket.split(':')[0] !== this.ticket.split(':')[0]
  }

  /** @param wasServed an earlier server has answered requests */
  goOn(welcome: Welcome | null, wasServed: boolean, hasOptedOut: boolean): void {
    this.ticket = welcome?.ticket ?? ''
    const set = welcome?.confirms && !hasOptedOut ? this.ticket.split(':')[0]! : ''
    this.mayHaveLost ||= wasServed && (set === '' || set !== this.confirmedBy)
    this.confirmedBy = set
    this.confirmsByDefault = welcome?.confirms === true
  }
}
