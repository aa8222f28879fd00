/**
 * A client's session with one shard. To the session it is the client, so a failover of the shard is handled
 * as behind sentinels.
 */
import { assert } from '../../../shared/bytes/assert.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Peer } from '../flow.ts'
import type { Ending, Identity, Relay } from '../hub.ts'
import { Session } from '../session.ts'
import type { Call } from './call.ts'
import type { Script } from './scripts.ts'
import type { ClusterShard } from './slot-map.ts'

/** None of these may call the leg's session. */
export interface LegEvents {
  /** A piece of the call's reply; the last if it `isAnswered`. */
  replied(call: Call, buf: Uint8Array, from: number, to: number): void
  pushed(buf: Uint8Array, from: number, to: number): void
  withdrawn(calls: readonly Call[], redirect: string): void
  bound(): void
  left(leg: Leg, ending: Ending): void
  /** Whether it has to stop reading from its server. */
  isFull(leg: Leg): boolean
  /** The age of the client's login, if the shard of another leg has it logged in now. */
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
  /** Those in flight. */
  readonly calls: Call[] = []
  /** It should get no further requests yet. */
  isPaused = false
  /** It ends with those in flight, and would send no further one. */
  isEnding = false
  /** The scripts that its server has got, each with its `repeats` at that time. */
  supplied: WeakMap<Script, number> | null = null
  private resume = (): void => {}
  private isClosed = false
  private readonly events: LegEvents

  constructor(
    shard: ClusterShard,
    identity: Identity,
    clientId: number,
    isMirror: boolean,
    events: LegEvents,
  ) {
    this.shard = shard
    this.clientId = clientId
    this.isMirror = isMirror
    this.events = events
    this.session = new Session(shard, this, identity, this)
  }

  get isLive(): boolean {
    return this.session.phase === 'live'
  }

  /** Whether a request would probably be answered at once. */
  get isReady(): boolean {
    return this.isLive && this.shard.isConfirmed
  }

  /** After it has stopped: reads on from its server, unless it is still full. Returns whether it does. */
  review(): boolean {
    if (this.isFull) return false
    this.resume()
    return true
  }

  /** An element that the server has popped meanwhile still arrives. */
  endWait(): void {
    if (!this.session.isBlocked) return
    this.isEnding = true
    this.session.drain()
  }

  close(): void {
    this.isClosed = true
    this.session.closed()
  }

  // What its session sees -----------------------------------------------------------------------------------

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
    // Without a call it is the error of a server that closes the connection.
    if (at < end && calls.length > 0) events.replied(calls[0]!, buf, at, end)
    events.flushSoon()
    return true
  }

  withdrawn(requests: Args[], redirect: string): void {
    const calls = this.calls.splice(0)
    assert(calls.length === requests.length, 'each request of a leg has a call')
    for (const [i, call] of calls.entries()) call.withdrawn = requests[i]!
    this.supplied = null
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
