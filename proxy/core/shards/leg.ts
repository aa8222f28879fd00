/**
 * A leg is one client's `Session` with one shard. The leg plays the part of that session's client, so a
 * failover within the shard is handled by the same code as behind sentinels.
 */
import { assert } from '../../../shared/bytes/assert.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Peer } from '../flow.ts'
import type { ClientOrigin, Ending, Relay } from '../hub.ts'
import { Session } from '../session.ts'
import type { Call } from './call.ts'
import type { Script } from './scripts.ts'
import type { ClusterShard } from './slot-map.ts'

/** What a leg reports. These run inside methods of the leg's session, so they must not call that session. */
export interface LegEvents {
  /** A part of the call's reply has arrived. It is the last part if `call.isAnswered` is set. */
  replied(call: Call, buf: Uint8Array, from: number, to: number): void
  pushed(buf: Uint8Array, from: number, to: number): void
  withdrawn(calls: readonly Call[], redirect: string): void
  bound(): void
  left(leg: Leg, ending: Ending): void
  /** Whether the leg must stop reading from its server. */
  isFull(leg: Leg): boolean
  /**
   * The age of the client's login if another of its legs is logged in now, so that the proxy can vouch for
   * it.
   */
  loginAgeMsBeside(leg: Leg): number | undefined
  stopped(leg: Leg): void
  flushSoon(): void
}

export class Leg implements Peer, Relay {
  readonly shard: ClusterShard
  readonly session: Session
  readonly clientId: number
  readonly isMirror: boolean
  readonly cuts: number[] = []
  /** The calls in flight, oldest first. */
  readonly calls: Call[] = []
  /** The session's send buffer is full, so it should get no further requests yet. */
  isPaused = false
  /** The session closes once the calls in flight are answered, and would not send another. */
  isEnding = false
  /** The scripts that this leg has loaded, each with its `repeats` at that time. */
  loadedScripts: WeakMap<Script, number> | null = null
  private resume = (): void => {}
  private isClosed = false
  private readonly events: LegEvents

  constructor(
    shard: ClusterShard,
    origin: ClientOrigin,
    clientId: number,
    isMirror: boolean,
    events: LegEvents,
  ) {
    this.shard = shard
    this.clientId = clientId
    this.isMirror = isMirror
    this.events = events
    this.session = new Session(shard, this, origin, this)
  }

  get isLive(): boolean {
    return this.session.phase === 'live'
  }

  /** Whether a request would probably be answered at once. */
  get isReady(): boolean {
    return this.isLive && this.shard.isConfirmed
  }

  /** Resumes reading from the server unless the leg is still full. Returns whether it has resumed. */
  review(): boolean {
    if (this.isFull) return false
    this.resume()
    return true
  }

  /**
   * Interrupts a blocking command by half-closing the connection. If the server has popped an element for it
   * in the meantime, that reply still arrives and the element is not lost.
   */
  endWait(): void {
    if (!this.session.isBlocked) return
    this.isEnding = true
    this.session.drain()
  }

  giveUp(isPooled: boolean): void {
    this.isClosed = true
    this.session.giveUp(isPooled)
  }

  close(): void {
    this.isClosed = true
    this.session.closed()
  }

  // The side that the session sees as its client ------------------------------------------------------------

  /** Takes bytes that the session has for its client, and splits them at `cuts` into replies and pushes. */
  send(buf: Uint8Array, start: number, end: number): boolean {
    const { calls, cuts, events } = this
    let at = start
    for (let i = 0; i < cuts.length && !this.isClosed; i++) {
      const cut = cuts[i]!
      if (cut < 0) events.pushed(buf, at, start - cut)
      else {
        const call = calls.shift()!
        call.isAnswered = true
        events.replied(call, buf, at, start + cut)
      }
      at = start + Math.abs(cut)
    }
    cuts.length = 0
    if (this.isClosed) return true
    // The rest is the start of the next reply. If no call is in flight, it is the error that a server sends
    // before it closes the connection, and is dropped.
    if (at < end && calls.length > 0) events.replied(calls[0]!, buf, at, end)
    events.flushSoon()
    return true
  }

  withdrawn(requests: Args[], redirect: string): void {
    const calls = this.calls.splice(0)
    assert(calls.length === requests.length, 'each request of a leg has a call')
    for (const [i, call] of calls.entries()) call.withdrawn = requests[i]!
    // The requests that load scripts may be among the withdrawn ones.
    this.loadedScripts = null
    this.events.withdrawn(calls, redirect)
  }

  bound(): void {
    this.events.bound()
  }

  left(ending: Ending): void {
    if (this.isClosed) return
    this.isClosed = true
    this.events.left(this, ending)
  }

  get loginAgeMs(): number | undefined {
    return this.events.loginAgeMsBeside(this)
  }

  get isFull(): boolean {
    return this.events.isFull(this)
  }

  drained(callback: () => void): void {
    this.resume = callback
    this.events.stopped(this)
  }

  pause(paused: boolean): void {
    this.isPaused = paused
    if (!paused) this.events.flushSoon()
  }

  pending(): number {
    return 0
  }

  end(): void {}

  destroy(): void {}
}
