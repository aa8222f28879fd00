/**
 * How many servers a deployment has, for a primary that starts without a sync set.
 *
 * Three of five servers lose their disks while the other two are down. To the three it looks like a new
 * deployment, and they would found an empty set beside the data. Sentinels outlive such a loss, and tell the
 * primary how many servers they know; it founds no set with fewer.
 */
import { latin1 } from '../../shared/bytes/text.ts'
import { HELLO_CHANNEL, KNOWN_SERVERS } from '../../shared/replication/hello.ts'
import type { Server } from '../engine/server.ts'

/** Sentinels connect again within a second, and the members of a set call sooner; ms. */
const LISTEN_MS = 1250
const COUNT = new RegExp(`^${KNOWN_SERVERS}(\\d{1,4})$`)

export class ServerCount {
  /** The most that a sentinel has reported; 0 before the first. */
  known = 0
  private listensUntil = 0
  private readonly now: () => number

  constructor(server: Server, now: () => number) {
    this.now = now
    server.pubsub.listen(HELLO_CHANNEL, message => {
      const count = message.length < 64 ? COUNT.exec(latin1(message))?.[1] : undefined
      if (count !== undefined) this.known = Math.max(this.known, Number(count))
    })
  }

  /** This server has started as a primary without a sync set, or has become one. */
  begin(): void {
    this.listensUntil = this.now() + LISTEN_MS
  }

  /** It has a set or a primary, or needs none: the count says nothing about a later founding. */
  end(): void {
    this.listensUntil = 0
    this.known = 0
  }

  get isOpen(): boolean {
    return this.listensUntil > 0
  }

  /** Whether a sentinel or an earlier member may still be about to call. */
  get listens(): boolean {
    return this.known === 0 && this.now() < this.listensUntil
  }
}
