/** The links to other members. They are a pool of their own, so that no heartbeat waits behind other work. */

import { LinkPool, PeerLink } from '../peers/links.ts'
import type { Wiring } from '../replication/wiring.ts'
import type { Event } from './core/events.ts'
import { messageMax, type Request, requestText } from './messages.ts'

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
}
