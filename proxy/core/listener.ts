/** Where a client is in the messages of its subscriptions, so that the next server can go on from there. */
import { type LateSubscription, type Listening, NOTES } from '../../shared/resp/proxy-messages.ts'
import type { Words } from '../../shared/resp/request.ts'
import type { ClientState } from './client-state.ts'
import type { Requests } from './requests.ts'

/** A server takes no longer argument before a login. */
const ANONYMOUS_BYTES_MAX = 16_384

export class Listener {
  /** Why messages may be missing; then the connection has to close. */
  gap: string | null = null
  private mark = ''
  /** The messages since the mark. */
  private heard = 0
  private isAside = false
  /** The last request that an earlier server may have run. */
  private doubted = 0
  private hasMarks = false
  private readonly requests: Requests
  private readonly state: ClientState

  constructor(requests: Requests, state: ClientState) {
    this.requests = requests
    this.state = state
  }

  /** For subscriptions that come from another deployment. */
  beginAt(mark: string): void {
    this.mark = mark
  }

  /** A whole message is on its way to the client. */
  count(): void {
    if (!this.isAside) this.heard++
    this.isAside = false
  }

  /** False if the line is about something else. */
  takes(note: string): boolean {
    if (note.startsWith(NOTES.aside)) this.isAside = true
    else if (note.startsWith(NOTES.bound)) this.state.isBound = true
    else if (note.startsWith(NOTES.gap)) this.gap = note.slice(NOTES.gap.length, -2)
    else if (note.startsWith(NOTES.mark)) {
      this.mark = note.slice(NOTES.mark.length, -2)
      this.heard = 0
    } else return false
    return true
  }

  /** A server has taken the session, and the requests in flight are not rewound yet. */
  attached(hasMarks: boolean): void {
    this.isAside = false
    this.hasMarks = hasMarks
    this.doubted = Math.max(this.doubted, this.requests.sent)
    if (this.state.subscribed === 0) [this.mark, this.heard] = ['', 0]
    else if (this.mark === '') this.gap ??= 'its messages had no place in a log'
    if (!this.hasMarks && (this.state.subscribed > 0 || this.late(0)[0]?.mayHaveRun))
      this.gap ??= 'the primary keeps no messages'
  }

  /**
   * What has to precede PROXY START on a connection that is not the session's first.
   * @param restoredAt when the last reply of this server arrived
   */
  resume(restoredAt: number): Words[] {
    const { heard, mark } = this
    const late = this.late(restoredAt)
    if (!this.hasMarks || (mark === '' && late.length === 0)) return []
    const subscribedMs = mark === '' ? undefined : Math.ceil(restoredAt - this.state.subscribedAt)
    const text = JSON.stringify({ mark, heard, subscribedMs, late } satisfies Listening)
    const isKnown = mark !== '' || this.state.logins().length > 0
    return isKnown || text.length <= ANONYMOUS_BYTES_MAX ? [['PROXY', 'LISTEN', text]] : []
  }

  /** For a client that is closed because the proxy stops, and will subscribe again. */
  leave(): Words[] {
    const hasPlace = this.state.subscribed > 0 && this.mark !== '' && this.requests.isSentWhole
    return hasPlace ? [['PROXY', 'LEFT', this.mark, String(this.heard)]] : []
  }

  /** The subscriptions that only the change of the server has kept waiting. */
  private late(now: number): LateSubscription[] {
    const { answered, notables } = this.requests
    const late: LateSubscription[] = []
    for (const { at, kind, name, number, words } of notables.values()) {
      if (kind === 'blocking') break
      if (kind !== 'subscription' || name.includes('UN')) continue
      late.push({
        request: number - answered,
        words: words.with(0, name),
        ageMs: Math.ceil(now - at),
        mayHaveRun: number <= this.doubted,
      })
    }
    return late
  }
}
