/**
 * Tells the sentinels, on the channel of hellos, of waits that the watchdog cannot report
 * (docs/internals/busy.md): the leader waits for members that are busy or have much to store.
 */
import { latin1Bytes } from '../../shared/bytes/text.ts'
import type { PubSub } from '../../shared/pubsub/pubsub.ts'
import { HELLO_CHANNEL, SLOW_WORK } from '../../shared/replication/hello.ts'

/** Shorter work is not announced, nor is an end that moves by less, ms. */
const NOTICE_MS = 250

export class SlowWork {
  /** The end of what was announced last, by `steadyNow`. */
  private until = 0
  private readonly pubsub: PubSub
  private readonly state: { readonly steadyNow: number }

  constructor(pubsub: PubSub, state: { readonly steadyNow: number }) {
    this.pubsub = pubsub
    this.state = state
  }

  announce(ms: number): void {
    const now = this.state.steadyNow
    if (ms < NOTICE_MS || now + ms < this.until + NOTICE_MS) return
    this.until = now + ms
    this.publish(ms)
  }

  /** The wait has lasted until now, and nobody knows its end. */
  goesOn(): void {
    if (this.state.steadyNow >= this.until) this.publish(1)
  }

  private publish(ms: number): void {
    this.pubsub.publish(latin1Bytes(HELLO_CHANNEL), latin1Bytes(`${SLOW_WORK}${Math.ceil(ms)}`))
  }
}
