/** What a proxy counts. */

/** Why a client's connection has ended; docs/proxy.md explains each. */
export type CloseReason =
  | 'client'
  | 'server'
  | 'unknown-outcome'
  | 'lost-writes'
  | 'missed-messages'
  | 'hold-timeout'
  | 'state'
  | 'refused'
  | 'slow-client'
  | 'drain'

export class Stats {
  connections = 0
  requests = 0
  primaryChanges = 0
  resumptions = 0
  recoveredReplies = 0
  resentRequests = 0
  redirects = 0
  orderWaits = 0
  readonly closed: Record<CloseReason, number> = {
    client: 0,
    server: 0,
    'unknown-outcome': 0,
    'lost-writes': 0,
    'missed-messages': 0,
    'hold-timeout': 0,
    state: 0,
    refused: 0,
    'slow-client': 0,
    drain: 0,
  }
}
