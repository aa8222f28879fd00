/** The links to other members. They are a pool of their own, so that no heartbeat waits behind other work. */

import { LinkPool, PeerLink } from '../peers/links.ts'
import type { Wiring } from '../replication/wiring.ts'
import type { Event } from './core/events.ts'
import { messageMax, type Report, type Request, readReport, requestText } from './messages.ts'
import type { Member } from './sync-set.ts'

/** Most requests wait for an idle link, but each change of the set goes at once: one per slot, at worst. */
const REQUESTS_MAX = 65_536

class MemberLink extends PeerLink {
  textOf!: (message: Request) => string

  /** `answered` gets the JSON of the answer, or null if there will be none. */
  ask(message: Request, answered: (text: string | null) => void): void {
    this.send(['REPLCONF', 'QUORUM', this.textOf(message)], reply =>
      answered(typeof reply === 'string' ? reply : null),
    )
  }
}

export class MemberLinks extends LinkPool<MemberLink> {
  constructor(wiring: Wiring, handle: (event: Event) => void) {
    super(address => {
      const bytes = messageMax(wiring.server)
      const limits = { replyBytes: bytes, lineBytes: bytes, requests: REQUESTS_MAX }
      const link = new MemberLink(address, wiring, limits)
      link.onLost = () => handle({ type: 'linkLost', address })
      link.onUnused = () => handle({ type: 'linkUnused', address })
      const { keyspace, store } = wiring.server
      link.textOf = message => requestText(message, store.text('deployment-id'), keyspace.state.now)
      return link
    })
  }

  /** Asks those servers for their reports, in the order of their answers. A silent one gives null. */
  survey(from: Member, others: readonly Member[], done: (reports: (Report | null)[]) => void): void {
    const reports: (Report | null)[] = []
    if (others.length === 0) done(reports)
    for (const member of others) {
      this.to(member).ask({ kind: 'pre-vote', from, set: null }, text => {
        if (reports.push(readReport(text ?? '')) === others.length) done(reports)
      })
    }
  }
}
