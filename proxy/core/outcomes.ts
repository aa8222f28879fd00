/** What a session asks the next server about its requests in flight, and what follows from the answer. */
import { type Attachment, PROXY_VERSION } from '../../shared/resp/proxy-protocol.ts'
import type { Replies } from './replies.ts'
import type { Requests } from './requests.ts'
import type { Welcome } from './upstream.ts'

export class Outcomes {
  attempt = 0
  /** '' while no server records. */
  resumeToken = ''
  /** The sync set that confirms its writes, or ''; and whether a failover may have lost some of them. */
  private confirmedBy = ''
  private mayHaveLost = false
  /** Its last server confirmed writes unless the client chose otherwise. */
  private confirmsByDefault = false
  /** Its last server has told us where its writes are. Redis and Valkey do not. */
  private wasTold = false
  private readonly requests: Requests
  private readonly replies: Replies

  constructor(requests: Requests, replies: Replies) {
    this.replies = replies
    this.requests = requests
  }

  /** A WAIT would vouch for writes that this server may never have had. */
  get waitsInVain(): boolean {
    return this.mayHaveLost && this.requests.lastWait > this.requests.answered
  }

  get isConfirmed(): boolean {
    return this.confirmedBy !== ''
  }

  question(): Pick<Attachment, 'attempt' | 'ticket' | 'lastVersion' | 'answered' | 'doubts'> {
    const { requests, resumeToken } = this
    return {
      attempt: ++this.attempt,
      ticket: resumeToken,
      lastVersion: PROXY_VERSION,
      answered: requests.answered,
      doubts: requests.doubts(),
    }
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
    if (!(this.confirmsByDefault || hasOptedIn) || this.resumeToken === '' || !welcome?.resumeToken)
      return false
    return setOf(welcome.resumeToken) !== setOf(this.resumeToken)
  }

  /**
   * Whether the welcome proves that its server has the writes that we know of. It has checked the last one
   * without a quorum, and the same sync set has the others.
   */
  private provesWrites(welcome: Welcome | null): boolean {
    if (!this.wasTold || welcome === null) return false
    return this.resumeToken === '' || setOf(this.resumeToken) === setOf(welcome.resumeToken)
  }

  /** @param wasServed an earlier server has answered requests */
  goOn(welcome: Welcome | null, wasServed: boolean, hasOptedOut: boolean): void {
    const set = welcome?.confirms && !hasOptedOut ? setOf(welcome.resumeToken) : ''
    this.mayHaveLost ||= wasServed && (set === '' || set !== this.confirmedBy) && !this.provesWrites(welcome)
    // The note of the last write has not arrived.
    this.mayHaveLost ||= this.requests.answered > this.replies.notedTo
    this.replies.notedTo = Number.POSITIVE_INFINITY
    this.resumeToken = welcome?.resumeToken ?? ''
    this.wasTold = welcome !== null
    this.confirmedBy = set
    this.confirmsByDefault = welcome?.confirms === true
  }
}

function setOf(resumeToken: string): string {
  return resumeToken.split(':')[0]!
}
