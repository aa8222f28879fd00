/**
 * A request of hundreds of megabytes is copied a few times in one step, here and then on the replicas, which
 * can take longer than down-after. So that sentinels do not take this for a frozen host, they are told
 * beforehand how long it may take. A process that ends is noticed at once all the same.
 */
import { latin1Bytes } from '../../shared/bytes/text.ts'
import type { PubSub } from '../../shared/pubsub/pubsub.ts'
import { HELLO_CHANNEL, SLOW_WORK } from '../../shared/replication/hello.ts'
import { workMs } from '../log/commit.ts'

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

  /** So many bytes of a request have arrived. */
  receives(bytes: number): void {
    this.announce(workMs(bytes))
  }

  announce(ms: number): void {
    const now = this.state.steadyNow
    if (ms < NOTICE_MS || now + ms < this.until + NOTICE_MS) return
    this.until = now + ms
    this.pubsub.publish(latin1Bytes(HELLO_CHANNEL), latin1Bytes(`${SLOW_WORK}${Math.ceil(ms)}`))
  }
}
