/**
 * The sentinels that watch this server, known from their hellos: each sentinel publishes one every two
 * seconds on every server that it watches. So a server finds its sentinels without any configuration. They
 * get its password at a handover; PUBLISH takes hellos only from users with a sentinel's rights.
 *
 *     ip,port,runid,current_epoch,master_name,master_ip,master_port,master_config_epoch
 */

import { NODE_USER } from '../../shared/acl/node-user.ts'
import { latin1 } from '../../shared/bytes/text.ts'
import type { ConfigStore } from '../../shared/config/store.ts'
import type { PubSub } from '../../shared/pubsub/pubsub.ts'
import { HELLO_CHANNEL } from '../../shared/replication/hello.ts'

export interface KnownSentinel {
  readonly host: string
  readonly port: number
  /** The name under which the sentinel monitors this server. */
  readonly masterName: string
  /** The time of its last hello, ms. */
  readonly heardAt: number
}

/** A sentinel that has been silent for this long is forgotten. */
const SILENT_MS = 30_000
/** The most sentinels that are kept. */
const KEPT_MAX = 16
const HELLO_MAX = 1024

export class KnownSentinels {
  private readonly byRunId: Map<string, KnownSentinel>

  constructor() {
    this.byRunId = new Map()
  }

  /** Takes a message from the hello channel at `now`, in ms; ignores any other text. */
  hear(message: Uint8Array, now: number): void {
    if (message.length > HELLO_MAX) return
    const fields = latin1(message).split(',')
    const [host = '', portText = '', runId = '', , masterName = ''] = fields
    const port = Number(portText)
    const whole = fields.length === 8 && host !== '' && runId !== '' && masterName !== ''
    if (!whole || !/^\d{1,5}$/.test(portText) || port < 1 || port > 65_535) return
    this.byRunId.delete(runId)
    this.byRunId.set(runId, { host, port, masterName, heardAt: now })
    if (this.byRunId.size > KEPT_MAX) this.byRunId.delete(this.byRunId.keys().next().value!)
  }

  /** The sentinels heard of recently, the latest first. */
  list(now: number): KnownSentinel[] {
    return [...this.byRunId.values()].filter(({ heardAt }) => now - heardAt < SILENT_MS).reverse()
  }
}

/** Listens to hellos. Returns a function that lists the known sentinels. */
export function watchSentinels(pubsub: PubSub, now: () => number): () => KnownSentinel[] {
  const sentinels = new KnownSentinels()
  pubsub.listen(HELLO_CHANNEL, message => sentinels.hear(message, now()))
  return () => sentinels.list(now())
}

/** A sentinel has the same password as its servers, or none. It need not know the nodes' user. */
export function sentinelLogins(store: ConfigStore): [user: string, password: string][] {
  const [user, own, ofClients] = [
    store.text('masteruser'),
    store.text('masterauth'),
    store.text('requirepass'),
  ]
  if (user !== NODE_USER) return [[user, own || ofClients]]
  return [
    ['', ofClients || own],
    ['', own],
    [user, own],
  ]
}
