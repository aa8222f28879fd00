/**
 * `client-buffer-budget` of a proxy: the memory of all sessions (docs/internals/buffers.md). Replies that
 * find no room wait in the server, and requests in their clients.
 */
import { Intake } from '../../shared/net/intake.ts'

/** A session, as far as its memory goes. */
export interface Holder {
  /** For so many seconds its client has read none of the replies that wait. */
  readonly blockedS: number
  readonly counted: number
  readonly isDelayed: boolean
  pauseForIntake(paused: boolean): void
}

export class Budget {
  /** The sum of `Holder.counted`. */
  bytes = 0
  readonly intake: Intake<Holder> = new Intake({
    pause: (holder, paused) => holder.pauseForIntake(paused),
    isDelayed: holder => holder.isDelayed,
    isBehind: () => this.bytes > this.most,
  })
  readonly most: number

  constructor(most: number) {
    this.most = most
  }

  /** From half of the budget on, each session holds as little as it can. */
  get isTight(): boolean {
    return this.bytes > this.most / 2
  }

  get isUsedUp(): boolean {
    return this.bytes > this.most
  }

  /** Every second. Yields the sessions to close, each of which has to give its bytes back. */
  *excess<Session extends { readonly flow: Holder }>(sessions: Iterable<Session>): Generator<Session> {
    if (this.bytes <= this.most) return
    const blocked = [...sessions].filter(({ flow }) => flow.blockedS > 0)
    for (const session of blocked.sort((a, b) => b.flow.counted - a.flow.counted))
      if (this.bytes > this.most) yield session
  }
}
